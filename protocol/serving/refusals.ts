/** Replies to requests that fail or are refused, in the error document of the request's format. */
import { RegistryError } from '../errors.js'
import type { Format } from '../format.js'
import type { Reply } from '../http/reply.js'
import { type HttpRequest, siteUrl } from '../http/request.js'
import { errorHeaders, notAllowed, problem, statusOf, withReasonPhrase } from '../http/status.js'

export interface RefusalOptions {
  /** At a node: replaces an error that only says how little the node knows yet. Default: the error itself. */
  doubted?: (error: unknown) => unknown
  /** A failure that is not the client's: logged once, here. */
  onError: (error: unknown, request: HttpRequest) => void
}

/** Where a rule refuses a version, the client's message ends with the address of the page that says why, and who can change it. */
export function withExplanation(error: unknown, request: HttpRequest, key: string): unknown {
  if (!(error instanceof RegistryError) || !error.about || error.code === 'access') return error
  const { package: name, version } = error.about
  const page = `${siteUrl(request)}/browse/${key}/why/${name.split('/').map(encodeURIComponent).join('/')}`
  const link = version === '' ? page : `${page}?version=${encodeURIComponent(version)}`
  return new RegistryError(error.kind, `${error.message}. See ${link}`, { code: error.code, cause: error })
}

/** `format`: whose error document the client gets; undefined: a plain problem document. */
export function refusalOf(
  thrown: unknown,
  request: HttpRequest,
  format: Format | undefined,
  { doubted = (error) => error, onError }: RefusalOptions,
): Reply {
  const error = doubted(thrown)
  const isOverQuota = error instanceof RegistryError && error.kind === 'over_quota'
  const status = (isOverQuota && format?.quotaStatus) || statusOf(error)
  // That something is away or full is told to the client and counted; it is no fault to look into.
  const expected = error instanceof RegistryError && (error.kind === 'unavailable' || isOverQuota)
  if (status >= 500 && !expected && !request.signal.aborted) onError(error, request)
  if (!(error instanceof RegistryError) || !format?.error) return problem(error, request)
  const own = format.error(error, status, request)
  // The envelope is the ecosystem's; status, challenge and Retry-After are the same for all.
  const headers = { 'cache-control': 'no-store', ...errorHeaders(error), ...own.headers }
  return withReasonPhrase({ ...own, status, headers }, error)
}

export function refuseMethod(request: HttpRequest, allow: string[], format: Format): Reply {
  if (!format.error) return notAllowed(request.method, allow, request)
  const error = new RegistryError('unsupported', `${request.method} is not offered here`)
  const own = format.error(error, 405, request)
  const headers = { 'cache-control': 'no-store', ...own.headers, allow: allow.join(', ') }
  return withReasonPhrase({ ...own, status: 405, headers }, error)
}
