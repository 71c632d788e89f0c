/**
 * Converts a raw request path to the one spelling that routes, records and access decisions use: percent-decoded exactly once, without
 * '.', '..', empty, NUL or control-character segments. Paths that two parsers could interpret differently are rejected. '%2F' becomes '/',
 * so an encoded and a plain slash lead to the same decision.
 */
import { RegistryError } from '../runtime/errors.js'
import type { Reply } from './reply.js'
import type { HttpRequest } from './request.js'

interface ParsedPath {
  /** Decoded, begins with '/'. A trailing '/' is kept. */
  path: string
  /** Without the empty segment after a trailing '/'. */
  segments: string[]
  trailingSlash: boolean
}

/** In bytes, as sent. */
const MAX_PATH = 4096
/** Maximum size of a decoded segment in bytes. All file systems, tar and zip readers support this. */
const MAX_SEGMENT = 255

/** `raw`: the path of a request without its query. Throws `invalid`. */
export function parsePath(raw: string): ParsedPath {
  if (raw.length > MAX_PATH) throw refused(`The path is longer than ${MAX_PATH} bytes`)
  if (!raw.startsWith('/')) throw refused('The path does not begin with a slash')
  if (UNSENDABLE.test(raw)) throw refused('The path holds a character that must be percent-encoded')
  const path = raw.includes('%') ? decode(raw) : raw
  const trailingSlash = path.length > 1 && path.endsWith('/')
  const segments = path === '/' ? [] : path.slice(1, trailingSlash ? -1 : undefined).split('/')
  for (const segment of segments) check(segment)
  return { path, segments, trailingSlash }
}

// RFC 3986: none of these may stand in a path unencoded. '#' would be a fragment, which clients never send.
const UNSENDABLE = /[^\x21-\x7e]|[#?\\]/
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const FORBIDDEN = /[\0-\x1f\x7f-\x9f\\]/

function decode(raw: string): string {
  try {
    // Rejects truncated and non-hexadecimal escapes, overlong forms, lone surrogates and any other invalid UTF-8.
    return decodeURIComponent(raw)
  } catch (cause) {
    throw refused('The path has a percent-escape that is not valid UTF-8', cause)
  }
}

function check(segment: string): void {
  if (segment === '') throw refused('The path has an empty segment')
  if (segment === '.' || segment === '..') throw refused('The path has a relative segment')
  if (FORBIDDEN.test(segment)) throw refused('The path holds a backslash or a control character')
  if (segment.length > MAX_SEGMENT || (segment.length * 3 > MAX_SEGMENT && Buffer.byteLength(segment) > MAX_SEGMENT))
    throw refused(`A segment of the path is longer than ${MAX_SEGMENT} bytes`)
}

/** A raw path with U+FFFD for each escaped backslash and control character, other than NUL. It decodes to a text of the same length. */
export function withOddCharactersMasked(raw: string): string {
  return raw.includes('%') ? raw.replace(/%(?:0[1-9a-f]|1[0-9a-f]|5c|7f|c2%[89][0-9a-f])/gi, '%EF%BF%BD') : raw
}

/** A raw path as a web server reads it: without empty segments, '.' and '..'. One that leads above its root stays as it is. */
export function withSegmentsResolved(raw: string): string {
  if (!/\/[./]/.test(raw)) return raw
  const segments: string[] = []
  for (const segment of raw.split('/').slice(1, -1))
    if (segment === '..' && segments.pop() === undefined) return raw
    else if (!['', '.', '..'].includes(segment)) segments.push(segment)
  return ['', ...segments, raw.slice(raw.lastIndexOf('/') + 1)].join('/')
}

/** What `parsePath` throws for a raw path. */
export function refusalOfPath(raw: string): unknown {
  try {
    return void parsePath(raw)
  } catch (error) {
    return error
  }
}

function refused(message: string, cause?: unknown): RegistryError {
  return new RegistryError('invalid', message, { code: 'invalid_path', cause })
}

type PrefixedRequest = Pick<HttpRequest, 'prefix'>

/**
 * Adapts a reply for a client that reaches the registry through a reverse proxy, under a path prefix. Inside Cairn, every path begins at
 * the registry's root; redirects, cookies and console pages get the prefix only here. Adds the prefix to redirects and cookies. Replies
 * that the primary sent through a node already have it.
 */
export function withPathPrefix(request: PrefixedRequest, reply: Reply): Reply {
  const { location, 'set-cookie': cookie, 'x-cairn-source': source } = reply.headers
  if ((location === undefined && cookie === undefined) || source === 'primary' || request.prefix === '') return reply
  const headers = { ...reply.headers }
  if (location !== undefined && isInside(location)) headers.location = request.prefix + location
  // Browsers accept a cookie with this name only for the whole host (RFC 6265bis, 4.1.3.2).
  if (cookie !== undefined && !cookie.startsWith('__Host-'))
    headers['set-cookie'] = cookie.replace('Path=/', `Path=${request.prefix}/`)
  return { ...reply, headers }
}

/** Adds the prefix to the links of a console page. Escaped text in a page contains no plain quotation marks, so it cannot match. */
export function withPrefixedLinks(request: PrefixedRequest, reply: Reply): Reply {
  const { body, headers } = reply
  if (typeof body !== 'string' || !headers['content-type']?.startsWith('text/html') || request.prefix === '')
    return reply
  return { ...reply, body: body.replace(ADDRESSES, `$1${request.prefix}/`) }
}

const ADDRESSES = /(\s(?:href|src|action|data-options|hx-(?:get|post|put|patch|delete|sse:connect))=")\/(?!\/)/g

/** Container clients need /v2/ at the root of the host, so the proxy serves it there as well. */
function isInside(location: string): boolean {
  return location.startsWith('/') && !location.startsWith('//') && !location.startsWith('/v2/')
}

/** Whether a path belongs to the console. No package client uses these paths. */
export function isConsolePath(path: string): boolean {
  return /^\/(?:(?:admin|browse|search|ui|webapp|nexus(?!\/(?:repository|content|service)\/))(?:\/|$)|artifactory\/webapp\/?$|$)/.test(
    path,
  )
}

/** Whether the console or a probe has this path on every host, also on one whose root belongs to a repository. */
export function isOwnPagePath(path: string): boolean {
  return isConsolePath(path) || path === '/health' || path === '/ready' || path === '/metrics'
}

/** A decoded path as it is written in a URL. */
export function encodePath(path: string): string {
  return /^[\w./~-]*$/.test(path) ? path : path.split('/').map(encodeURIComponent).join('/')
}
