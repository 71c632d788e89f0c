/**
 * What a request and its reply keep on their way through one more server of Cairn: a node that forwards a write to the primary, or a standby
 * that passes everything on to the active primary.
 */
import { RegistryError } from '../runtime/errors.js'
import { parsePath } from './path.js'
import type { HttpRequest } from './request.js'

/** Headers that belong to one connection: those of RFC 9110 section 7.6.1, Host and Expect. */
const HOP_BY_HOP = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'host',
  'expect',
])
/** Headers that are always passed on, even if the Connection header names them. */
const KEPT = new Set(['authorization', 'content-length', 'content-type'])
/** The HTTP library accepts 98 headers, and each hop adds some. */
const MAX_HEADERS = 80

/**
 * The parts of a request that go on to the next hop. `replaced`: headers that this hop sets itself. Throws `invalid` if the next hop could not
 * parse them.
 */
export function onward(
  { id, path, query, headers }: Pick<HttpRequest, 'id' | 'path' | 'query' | 'headers'>,
  replaced: ReadonlySet<string>,
): { target: string; headers: Record<string, string> } {
  parsePath(path)
  const named = new Set((headers.get('connection') ?? '').toLowerCase().split(/[\s,]+/))
  const own = [...headers].filter(
    ([name]) => !HOP_BY_HOP.has(name) && !replaced.has(name) && (!named.has(name) || KEPT.has(name)),
  )
  if (own.length > MAX_HEADERS)
    throw new RegistryError('invalid', `The request has more than ${MAX_HEADERS} headers`, { code: 'bad_request' })
  return {
    target: query === '' ? path : `${path}?${encoded(query)}`,
    headers: { ...Object.fromEntries(own), 'x-request-id': id },
  }
}

/** Headers of a reply that each hop sets anew. uWebSockets.js adds the last one. */
const SET_ANEW = new Set(['content-length', 'x-request-id', 'uwebsockets'])

/** The headers of a reply that go on to the client. */
export function endToEnd(headers: Record<string, string | string[] | undefined>): Record<string, string> {
  const out: Record<string, string> = {}
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined || HOP_BY_HOP.has(name) || SET_ANEW.has(name)) continue
    out[name] = Array.isArray(value) ? value.join(', ') : value
  }
  return out
}

/** Some clients send characters unescaped that a query must not contain. Both forms mean the same to the receiver. */
function encoded(query: string): string {
  return query.replace(/[^\x21-\x7e]+/g, (text) => Buffer.from(text).toString('hex').replace(/../g, '%$&'))
}
