/** GET /api/charts: the charts of a repository as ChartMuseum lists them, for CI tools. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { packagesWithin } from '../search/packages.js'
import { longJson } from '../text/long-json.js'
import type { ListedChart } from './entry.js'
import { listedCharts } from './index-set.js'
import { mirroredLinks } from './mirrored.js'
import type { ChartKey } from './name.js'
import { staleHeaders } from './read.js'

const [PAGE, READ_AT_ONCE] = [10_000, 500]

/** `?offset` and `?limit` count names. */
export async function listCharts(call: RouteCall<unknown>): Promise<Reply> {
  const query = new URLSearchParams(call.request.query)
  const [offset, limit] = [count(query, 'offset', 0), Math.min(count(query, 'limit', PAGE), PAGE)]
  const found: [string, ListedChart[]][] = []
  const linked = mirroredLinks(call)
  let seen = 0
  for await (const packages of packagesWithin(call.repository, call.allowedPrefixes(), { atOnce: READ_AT_ONCE }))
    for (const { name } of packages) {
      if (found.length === limit) break
      const charts = call.may('read', name) ? await listedCharts(call.repository.versions(name)) : []
      if (charts.length > 0 && seen++ >= offset) found.push([name, linked(charts)])
    }
  return reply(Object.fromEntries(found), staleHeaders(call.repository))
}

export async function listVersions(call: RouteCall<{ name: string }>): Promise<Reply> {
  const {
    repository,
    params: { name },
  } = call
  const charts = await listedCharts(repository.versions(name))
  if (charts.length === 0) throw new RegistryError('missing', `There is no chart ${name} in ${repository.key}`)
  return reply(mirroredLinks(call)(charts))
}

export async function describeChart(call: RouteCall<ChartKey>): Promise<Reply> {
  const { repository, params } = call
  const { name, version } = params
  // A version that is withheld throws its own reason.
  await repository.version(name, version)
  const chart = mirroredLinks(call)(await listedCharts(repository.versions(name))).find(
    (each) => each.version === version,
  )
  if (!chart) throw new RegistryError('missing', `There is no chart ${name} ${version} in ${repository.key}`)
  return reply(chart)
}

function reply(value: object, headers: Record<string, string> = {}): Promise<Reply> {
  return longJson(value, { 'cache-control': 'no-store', ...headers })
}

function count(query: URLSearchParams, name: string, without: number): number {
  const text = query.get(name)
  if (text === null) return without
  if (!/^\d{1,9}$/.test(text)) throw new RegistryError('invalid', `?${name}= is a number of charts`)
  return Number(text)
}
