/** GET /index.yaml, and the archives of charts under the names that clients use outside of the index. */
import { setImmediate } from 'node:timers/promises'
import { ageHeaders } from '../../protocol/format/age-headers.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { usableVersions } from '../../protocol/registry/kinds/usable.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { packagesWithin } from '../search/packages.js'
import { FRAME, INDEX, listedCharts, renderCharts } from './index-set.js'
import { mirroredLinks } from './mirrored.js'
import { archivePath, PROVENANCE_SUFFIX, splitName } from './name.js'

const READ_AT_ONCE = 500

/**
 * The primary builds the index of the charts that are published here. What an upstream offers depends on rules and on time, so the index of
 * a remote repository is put together for each request.
 */
export async function readIndex(call: RouteCall<unknown>): Promise<Reply> {
  const { repository } = call
  const { public: isPublic, type } = repository.record
  const headers = { 'cache-control': `${isPublic ? 'public' : 'private'}, no-cache` }
  if (type === 'remote' || repository.virtual?.hasRemoteMember) {
    // An upstream that has never been reached is noticed here, and not in the middle of the reply.
    await repository.packages({ limit: 1 })
    // Links depend on the mirrors that the client may read.
    const own = call.principal.user || call.principal.token ? { 'cache-control': 'private, no-cache' } : headers
    return {
      status: 200,
      headers: { ...own, ...staleHeaders(repository), 'content-type': 'application/yaml' },
      body: renderIndex(call),
    }
  }
  const reply = await call.send(INDEX, () => headers)
  if (!reply) throw new RegistryError('missing', `${repository.key} has no ${INDEX}`)
  return reply
}

/** For a list of all charts, after it was read: says if an upstream could not be asked. */
export function staleHeaders(repository: Repository): Record<string, string> {
  const freshness = repository.upstream?.freshness(INDEX)
  return freshness?.stale ? ageHeaders(freshness) : {}
}

async function* renderIndex(call: RouteCall<unknown>): AsyncGenerator<Uint8Array, void, undefined> {
  const { repository } = call
  const linked = mirroredLinks(call)
  let before = FRAME.head
  for await (const packages of packagesWithin(repository, [''], { atOnce: READ_AT_ONCE }))
    for (const { name } of packages) {
      // The listing of a chart may be missing at a machine that is cut off.
      const charts = await listedCharts(await usableVersions(repository, name, ['forbidden', 'unavailable']))
      if (charts.length === 0) continue
      yield Buffer.from(before + renderCharts(linked(charts)))
      before = FRAME.separator
      await setImmediate()
    }
  yield Buffer.from((before === FRAME.head ? before : '') + FRAME.tail)
}

export async function readFile(call: RouteCall<{ file: string }>): Promise<Reply> {
  const { file } = call.params
  const reply = await call.send(pathOf(file))
  if (!reply) throw new RegistryError('missing', `There is no ${file} in ${call.repository.key}`)
  return reply
}

/** The path of {name}-{version}.tgz or {name}-{version}.tgz.prov in the repository. */
function pathOf(file: string): string {
  const suffix = file.endsWith(PROVENANCE_SUFFIX) ? PROVENANCE_SUFFIX : ''
  const chart = splitName(file.slice(0, file.length - suffix.length).replace(/\.tgz$/, ''))
  return chart ? archivePath(chart) + suffix : file
}
