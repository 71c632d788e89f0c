/** Replies to requests that fail or are refused, in the error document of the request's format. */

import type { Format } from '../../format/format.js'
import type { Reply } from '../../http/reply.js'
import { type HttpRequest, siteUrl } from '../../http/request.js'
import { errorHeaders, notAllowed, problem, statusOf, withReasonPhrase } from '../../http/status.js'
import { RegistryError } from '../../runtime/errors.js'
import { manualUrlFor } from '../../runtime/manual.js'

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

/** A node that may not hold all of a repository cannot know that something is missing there. */
export function asNotHeld(error: RegistryError, key: string): RegistryError {
  const sentence = `${error.message}. This node does not hold all of ${key}, so ask the primary or another node`
  return new RegistryError('missing', sentence, { code: error.code, manualPage: 'nodes/limited-nodes', cause: error })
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
  // An outage or a full quota is reported to the client and counted, but it is not a fault that somebody must investigate.
  const expected = error instanceof RegistryError && (error.kind === 'unavailable' || isOverQuota)
  if (status >= 500 && !expected && !request.signal.aborted) onError(error, request)
  if (!(error instanceof RegistryError)) return problem(error, request)
  const linked = withManualLink(error, request)
  if (!format?.error) return withReasonPhrase(problem(error, request), linked)
  const own = format.error(linked, status, request)
  // The envelope is the ecosystem's; status, challenge and Retry-After are the same for all.
  const headers = { 'cache-control': 'no-store', ...errorHeaders(error), ...own.headers }
  return withReasonPhrase({ ...own, status, headers }, linked)
}

/** Package clients print the sentence of an error and no other field, so the link to the manual becomes its end. */
export function withManualLink(error: RegistryError, request: HttpRequest): RegistryError {
  const link = manualUrlFor(error, siteUrl(request))
  if (link === undefined) return error
  const { kind, message, code, retryAfter } = error
  const sentence = / See https?:\/\/\S{1,2000}$/.test(message)
    ? `${message} and ${link}`
    : `${message.replace(/\.$/, '')}. See ${link}`
  return new RegistryError(kind, sentence, { code, cause: error, ...(retryAfter !== undefined && { retryAfter }) })
}

export function refuseMethod(request: HttpRequest, allow: string[], format: Format): Reply {
  if (!format.error) return notAllowed(request.method, allow, request)
  const error = new RegistryError('unsupported', `${request.method} is not offered here`)
  const own = format.error(error, 405, request)
  const headers = { 'cache-control': 'no-store', ...own.headers, allow: allow.join(', ') }
  return withReasonPhrase({ ...own, status: 405, headers }, error)
}
