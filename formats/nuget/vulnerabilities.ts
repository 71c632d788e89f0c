/**
 * VulnerabilityInfo: what a restore warns about. This registry knows no vulnerabilities of its own: it asks the upstreams behind the
 * repository. Without an upstream that knows any, and when one of them cannot be asked, the reply is an error, since clients would take a
 * shorter list for good news.
 */
import { RegistryError } from '../../protocol/errors.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import type { Repository } from '../../protocol/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import type { AskUpstream } from '../../protocol/serving/upstream-questions.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { AT } from './address.js'
import { askServiceIndex, readResources, resourceAt, SERVICE_INDEX, UPSTREAM } from './resources.js'

/** Clients read no more pages than this. */
const MAX_PAGES = 16
const RESOURCE = 'VulnerabilityInfo'
const INDEX_LIMIT = 1024 * 1024
const PAGE = 'all'
const NO_STORE = { 'cache-control': 'no-store' }

/**
 * Whether to offer the resource: a source without it is not asked, and restores can warn that it was not. An upstream whose service index
 * cannot be read may have it.
 */
export async function hasVulnerabilities(
  call: Pick<RouteCall<unknown>, 'elsewhere' | 'request'>,
  repository: Repository,
): Promise<boolean> {
  const { type, members = [] } = repository.record
  for (const key of members) {
    const member = call.elsewhere(key, '')
    if (member && (await hasVulnerabilities(call, member))) return true
  }
  if (type !== 'remote') return false
  try {
    const file = await repository.file(SERVICE_INDEX)
    if (!file) return false
    const document = await collect((await repository.open(file)).read(undefined, call.request.signal), INDEX_LIMIT)
    return resourceAt(readResources(document, UPSTREAM), RESOURCE) !== undefined
  } catch (error) {
    if (error instanceof RegistryError) return true
    throw error
  }
}

/** The index names one page, with the vulnerabilities that all upstreams know. */
export async function readVulnerabilityIndex(call: RouteCall<unknown>): Promise<Reply> {
  const known = someKnown(call, await call.consult([], askPages))
  const times = known.map((page) => stringIn(page['@updated'])).sort()
  const page = {
    '@name': PAGE,
    '@id': `${call.base}${AT.vulnerabilities}/${PAGE}.json`,
    '@updated': times.at(-1) || '1970-01-01T00:00:00Z',
  }
  return json([page], 200, NO_STORE)
}

export async function readVulnerabilities(call: RouteCall<unknown>): Promise<Reply> {
  const known = await call.consult([], async (ask) => {
    const pages = await askPages(ask)
    return pages && Promise.all(pages.map(async (page) => parseAnswer(await ask({ path: stringIn(page['@id']) }))))
  })
  const all = new Map<string, unknown[]>()
  for (const page of someKnown(call, known))
    for (const [id, vulnerabilities] of Object.entries(isObject(page) ? page : {}))
      if (Array.isArray(vulnerabilities)) all.set(id, [...(all.get(id) ?? []), ...vulnerabilities])
  return json(Object.fromEntries(all), 200, NO_STORE)
}

/** undefined: the upstream does not tell vulnerabilities. */
async function askPages(ask: AskUpstream): Promise<JsonObject[] | undefined> {
  const url = resourceAt(await askServiceIndex(ask), RESOURCE)
  const pages = url && parseAnswer(await ask({ path: url.href }))
  return Array.isArray(pages) ? pages.filter(isObject).slice(0, MAX_PAGES) : undefined
}

/** Throws `missing` if no upstream tells vulnerabilities. */
function someKnown<T>({ repository }: RouteCall<unknown>, answers: (T[] | undefined)[]): T[] {
  const known = answers.filter((answer) => answer !== undefined)
  if (known.length > 0) return known.flat()
  throw new RegistryError('missing', `No upstream of ${repository.key} tells vulnerabilities: nothing was compared`)
}
