/**
 * Conditional and range requests (RFC 9110, sections 13 and 14), as a pure function from the complete reply to the reply that the client
 * asked for. Only for GET and HEAD; handlers that change something check the conditions themselves beforehand.
 */
import { RegistryError } from '../runtime/errors.js'
import { compressed, gzipHeaders, gzipTag, identityHeaders, isCompressible, wantsGzip } from './compress.js'
import { parseRangeHeader } from './range.js'
import { isStream, isWhole, type Reply, sizeOf, slice } from './reply.js'
import type { HttpRequest } from './request.js'
import { problem } from './status.js'

type Body = NonNullable<Reply['body']>
type ConditionalRequest = Pick<HttpRequest, 'id' | 'method' | 'headers'>

export function conditional(request: ConditionalRequest, reply: Reply): Reply {
  // "A server MUST ignore all received preconditions if its response to the same request without those conditions, prior
  // to processing the request content, would have been a status code other than a 2xx (Successful) or 412." (13.2.1)
  if (reply.status !== 200 || (request.method !== 'GET' && request.method !== 'HEAD')) return reply
  const outcome = evaluate(request.headers, reply)
  if (outcome === 412) return failed(request)
  if (outcome === 304) return notModified(reply)
  const coded = codedTagHeld(request.headers, reply.headers)
  if (coded !== undefined) return notModified({ ...reply, headers: { ...reply.headers, etag: coded } })
  return ranged(request, reply)
}

/** Follows the order of 13.2.2: each step is reached only if the previous conditions are absent or true. */
function evaluate(asked: ReadonlyMap<string, string>, { headers: has, isDateWeak }: Reply): 200 | 304 | 412 {
  const match = asked.get('if-match')
  const unmodifiedSince = asked.get('if-unmodified-since')
  const noneMatch = asked.get('if-none-match')
  const modifiedSince = asked.get('if-modified-since')
  if (match !== undefined) {
    // "An origin server MUST use the strong comparison function when comparing entity tags for If-Match" (13.1.1)
    if (!listed(match, has.etag, strong)) return 412
  } else if (unmodifiedSince !== undefined) {
    // "A recipient MUST ignore the If-Unmodified-Since header field if the resource does not have a modification date
    // available", and when the value is not a valid HTTP-date (13.1.4)
    if (secondsAfter(has['last-modified'], unmodifiedSince) > 0) return 412
  }
  if (noneMatch !== undefined) {
    // "A recipient MUST use the weak comparison function when comparing entity tags for If-None-Match" (13.1.2)
    if (listed(noneMatch, has.etag, weak)) return 304
  } else if (modifiedSince !== undefined && !isDateWeak) {
    // "A recipient MUST ignore If-Modified-Since if the request contains an If-None-Match header field" (13.1.3)
    // Only the same date counts, as in nginx. gem sends the time at which it made its copy, and a node may have answered it just before
    // it heard of a change: that copy would pass for the newest one for ever.
    if (secondsAfter(has['last-modified'], modifiedSince) === 0) return 304
  }
  return 200
}

/**
 * The ETag of the gzip form, if the client says that it has that form but does not send Accept-Encoding: "If no Accept-Encoding header
 * field is in the request, any content coding is considered acceptable by the user agent" (12.5.3).
 */
function codedTagHeld(asked: ReadonlyMap<string, string>, has: Reply['headers']): string | undefined {
  const held = asked.get('if-none-match')
  if (held === undefined || has.etag === undefined || asked.has('accept-encoding')) return undefined
  const coded = gzipTag(has.etag)
  return listed(held, coded, weak) ? coded : undefined
}

function ranged(request: ConditionalRequest, reply: Reply): Reply {
  const { body } = reply
  if (body === undefined) return reply
  const asked = request.headers.get('range')
  if (asked === undefined && isWhole(body)) return reply
  if (isStream(body)) return reply
  const seekable = reply.headers['accept-ranges']
    ? reply
    : { ...reply, headers: Object.assign({ 'accept-ranges': 'bytes' }, reply.headers) }
  // "A server MUST ignore a Range header field received with a request method that is unrecognized or for which range
  // handling is not defined. For this specification, GET is the only method for which range handling is defined." (14.2)
  if (asked === undefined || request.method !== 'GET' || !stillCurrent(request.headers.get('if-range'), reply)) {
    return isWhole(body) ? reply : seekable
  }
  const size = sizeOf(body) ?? 0
  const range = parseRangeHeader(asked, size)
  if (range === 'all') return seekable
  if (range === 'none') return unsatisfiable(request, size)
  const contentRange = `bytes ${range.start}-${range.end - 1}/${size}`
  return { status: 206, headers: seekable.headers, contentRange, body: part(body, range) }
}

/** "A client MUST NOT generate an If-Range header field containing an entity tag that is marked as weak" (13.1.5). */
function stillCurrent(ifRange: string | undefined, reply: Reply): boolean {
  if (ifRange === undefined) return true
  const validator = ifRange.trim()
  const { etag, 'last-modified': modified } = reply.headers
  if (validator.startsWith('"') || validator.startsWith('W/')) return etag !== undefined && strong(validator, etag)
  // "If the HTTP-date validator provided exactly matches the Last-Modified field value" (13.1.5): not older, not newer.
  return modified !== undefined && Date.parse(validator) === Date.parse(modified)
}

function part(body: Body, range: { start: number; end: number }): Body {
  if (typeof body === 'string') return Buffer.from(body).subarray(range.start, range.end)
  if (body instanceof Uint8Array) return body.subarray(range.start, range.end)
  return isStream(body) ? body : slice(body, range.start, range.end)
}

/**
 * A 304 must have the same Content-Location, ETag, Vary, Cache-Control and Expires as the 200 would have (15.4.5). Headers that describe
 * the missing content are dropped, all others are kept.
 */
function notModified(reply: Reply): Reply {
  const headers: Record<string, string> = {}
  for (const [name, value] of Object.entries(reply.headers)) {
    if (name === 'accept-ranges' || (name.startsWith('content-') && name !== 'content-location')) continue
    headers[name] = value
  }
  return { status: 304, headers }
}

function failed(request: ConditionalRequest): Reply {
  return problem(new RegistryError('precondition', 'What is here is not what the request requires'), request)
}

function unsatisfiable(request: ConditionalRequest, size: number): Reply {
  const reply = problem(new RegistryError('range', `The range does not exist: there are ${size} bytes`), request)
  // "A server that generates a 416 response to a byte-range request SHOULD generate a Content-Range header field
  // specifying the current length of the selected representation" (15.5.17)
  return { ...reply, headers: { ...reply.headers, 'content-range': `bytes */${size}`, 'accept-ranges': 'bytes' } }
}

type Compare = (one: string, other: string) => boolean

/** '*' matches any existing representation, and there is one, since the reply is a 200. */
function listed(list: string, etag: string | undefined, same: Compare): boolean {
  if (list.trim() === '*') return true
  if (etag === undefined) return false
  // An opaque tag may contain commas, so the list cannot be split at commas.
  for (const [tag] of list.matchAll(/(?:W\/)?"[^"]*"/g)) if (same(tag, etag)) return true
  return false
}

function strong(one: string, other: string): boolean {
  return one === other && !one.startsWith('W/')
}

function weak(one: string, other: string): boolean {
  return opaque(one) === opaque(other)
}

function opaque(etag: string): string {
  return etag.startsWith('W/') ? etag.slice(2) : etag
}

/** HTTP dates have whole seconds. NaN, for which every comparison fails: one of them is no date. */
function secondsAfter(modified: string | undefined, limit: string): number {
  return Math.floor(Date.parse(modified ?? '') / 1000) - Math.floor(Date.parse(limit) / 1000)
}

type NegotiableRequest = Pick<HttpRequest, 'id' | 'method' | 'headers'>

/**
 * Turns a handler's complete reply into the one that the client asked for. Compression comes first, because the compressed form has its own
 * ETag; then conditions and ranges are applied. Waits only if bytes must be compressed.
 */
export function negotiate(request: NegotiableRequest, reply: Reply): Reply | Promise<Reply> {
  // Frozen headers mean that the reply is prepared (prepared.ts) and its form is already chosen.
  if (Object.isFrozen(reply.headers) || !isCompressible(reply)) return conditional(request, reply)
  if (!wantsGzip(request)) return conditional(request, { ...reply, headers: identityHeaders(reply.headers) })
  const answer = conditional(request, { ...reply, headers: gzipHeaders(reply.headers) })
  const { body } = answer
  // A 304 or 412 has no body to compress.
  if (answer.status !== reply.status || body === undefined || !isWhole(body)) return answer
  return compressed(body).then((coded) => ({ ...answer, body: coded }))
}
