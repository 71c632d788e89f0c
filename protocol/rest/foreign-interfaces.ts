/** Answers the REST calls of Artifactory and Nexus that pipelines make, and refuses their other calls with Cairn's own way. */

import type { Principal } from '../contract/records/principal.js'
import { commonCredentials } from '../format/format.js'
import { aliasedFormatName } from '../format/own-name.js'
import { parsePath } from '../http/path.js'
import type { Reply } from '../http/reply.js'
import { type HttpRequest, siteUrl } from '../http/request.js'
import { errorHeaders, statusOf, withReasonPhrase } from '../http/status.js'
import { refuseCrossSite } from '../registry/access/refusal.js'
import type { OutdatedRecords } from '../registry/serving/outdated.js'
import { withManualLink } from '../registry/serving/refusals.js'
import { RegistryError } from '../runtime/errors.js'
import { Slots } from '../runtime/slots.js'
import { artifactory } from './foreign/artifactory/routes.js'
import { SEARCH_LIMITS, SearchBudget, type SearchLimits } from './foreign/budget.js'
import { type ForeignParts, type ForeignProduct, notOffered } from './foreign/call.js'
import { nexus } from './foreign/nexus/routes.js'
import { FileScan } from './foreign/scan.js'

export interface ForeignOptions extends ForeignParts {
  /** At a node: the primary's reply to a request that the node must not answer itself. */
  forwarded?: (request: HttpRequest, principal: Principal, writes: boolean) => Promise<Reply> | undefined
  /** At a node: decides about requests while its records may lack a restriction. */
  outdated?: OutdatedRecords
  /** As in `RefusalOptions`. */
  doubted?: (error: unknown) => unknown
  limits?: SearchLimits
}

const PRODUCTS = [artifactory, nexus]
const OWN_API = 'Its own REST interface is described at /api/v1/openapi.json, and "cairn help" lists its commands'
const LARGE_SEARCHES = { running: 2, waiting: 64 }

/** The handler returns undefined for a path of neither interface. */
export function foreignInterfaces(parts: ForeignOptions): (request: HttpRequest) => Promise<Reply> | undefined {
  const slots = new Slots(LARGE_SEARCHES.running, LARGE_SEARCHES.waiting)
  return (request) => {
    const product = PRODUCTS.find(({ root }) => root.test(request.path))
    if (!product || (product === artifactory && leadsToRepository(parts, request))) return undefined
    const budget = new SearchBudget(parts.limits ?? SEARCH_LIMITS, slots, request.signal)
    const here = () => answer(parts, product, request, budget)
    const { outdated } = parts
    return (outdated?.hasGaps ? outdated.answer(request, { credentials: commonCredentials(request) }, here) : here())
      .catch((error: unknown) => refusal(product, parts.doubted?.(error) ?? error, request))
      .then((reply) => ({ ...reply, headers: { 'cache-control': 'no-store', ...reply.headers } }))
      .finally(() => budget.close())
  }
}

/** Package clients use /artifactory/api/FORMAT/KEY, and a repository may have the key `api`. */
function leadsToRepository({ formats, metadata }: ForeignParts, { method, path }: HttpRequest): boolean {
  const below = path.replace(artifactory.root, '')
  if (method === 'POST' && /^\/yum\/[^/]+$|^\/docker\/[^/]+\/v2\/promote$/.test(below)) return false
  const name = aliasedFormatName(formats, below.split('/', 2)[1])
  if (formats.some((format) => format.name === name) || metadata.repositories().some(({ format }) => format === name))
    return true
  return metadata.repository('api') !== undefined && !artifactory.routes.some((route) => route.path.test(below))
}

async function answer(
  parts: ForeignOptions,
  product: ForeignProduct,
  request: HttpRequest,
  budget: SearchBudget,
): Promise<Reply> {
  const [root = '', own = ''] = product.root.exec(request.path) ?? []
  const path = parsePath(request.path.slice(root.length).replace(/\/+/g, '/'))
    .segments.map((one) => `/${one}`)
    .join('')
  const method = request.method === 'HEAD' ? 'GET' : request.method
  const route = product.routes.find((one) => one.method === method && one.path.test(path))
  if (!route) {
    const [, instead = OWN_API] = product.instead.find(([pattern]) => pattern.test(path)) ?? []
    throw notOffered(`${product.name}'s ${method} ${path.split('/', 3).join('/')}`, instead)
  }
  if (route.writes) refuseCrossSite(request)
  const credentials = commonCredentials(request)
  const principal =
    credentials === undefined ? parts.gate.anonymous : await parts.gate.authenticate(credentials, request.remote)
  if (principal.user) budget.raiseForAccount()
  const forwarded = parts.forwarded?.(request, principal, route.writes === true)
  if (forwarded) return forwarded
  if (request.query.includes('%00')) throw new RegistryError('invalid', 'The query must not hold NUL')
  return route.handle({
    parts,
    request,
    principal,
    query: new URLSearchParams(request.query),
    rest: route.path.exec(path)?.[1] ?? '',
    base: siteUrl(request) + own,
    scan: new FileScan(parts, principal, budget),
  })
}

function refusal(product: ForeignProduct, error: unknown, request: HttpRequest): Reply {
  if (!(error instanceof RegistryError)) throw error
  const linked = withManualLink(error, request)
  const reply = product.error(linked.message, statusOf(error))
  return withReasonPhrase({ ...reply, headers: { ...reply.headers, ...errorHeaders(error) } }, linked)
}
