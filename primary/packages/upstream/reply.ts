/** Reads the status and headers of upstreams' replies, builds conditional requests from them, and makes replies of bytes that are at hand. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { UpstreamGetOptions, UpstreamReply } from './client.js'
import { invalidReply } from './document.js'
import type { UpstreamDocument } from './documents.js'

export const REFUSALS: ReadonlySet<number> = new Set([401, 403])
/** Statuses that mean "there is nothing here for this repository". Large registries answer 401 or 403 for names that do not exist. */
export const GONE: ReadonlySet<number> = new Set([...REFUSALS, 404, 410])

export function conditionalHeaders(before: Omit<UpstreamDocument, 'urls'> | undefined): Record<string, string> {
  if (before?.etag !== undefined) return { 'if-none-match': before.etag }
  return before?.modified === undefined ? {} : { 'if-modified-since': before.modified }
}

export function validators(
  { upstream = '' }: RepositoryRecord,
  { url, headers }: Pick<UpstreamReply, 'url' | 'headers'>,
): Omit<UpstreamDocument, 'urls'> {
  // The validator of a first page says nothing about the pages after it.
  if (nextPageOf({ url, headers })) return { upstream, etag: undefined, modified: undefined }
  return { upstream, etag: headers.get('etag'), modified: headers.get('last-modified') }
}

export function contentLengthOf({ headers }: UpstreamReply): number | undefined {
  const length = headers.get('content-length')
  return length !== undefined && /^\d{1,15}$/.test(length) ? Number(length) : undefined
}

/** Where the body of a 206 begins, and the size of the whole file if it is told. undefined: the reply is no single range. */
export function contentRangeOf({
  status,
  headers,
}: UpstreamReply): { start: number; size: number | undefined } | undefined {
  const [, start, size] = /^bytes (\d{1,15})-\d{1,15}\/(\d{1,15}|\*)$/i.exec(headers.get('content-range') ?? '') ?? []
  if (status !== 206 || start === undefined) return undefined
  return { start: Number(start), size: size === '*' ? undefined : Number(size) }
}

/** Servers that do not know the time of a file send the beginning of 1970, or of 1980. */
const EARLIEST_MS = Date.UTC(1990, 0)

/** ISO 8601, and not later than `now`. undefined: the reply has no plausible date. */
export function lastModifiedOf({ headers }: UpstreamReply, now: string): string | undefined {
  const ms = Date.parse(headers.get('last-modified') ?? '')
  return ms >= EARLIEST_MS ? new Date(Math.min(ms, Date.parse(now))).toISOString() : undefined
}

export function requireFound(reply: UpstreamReply): void {
  if (reply.status === 200) return
  reply.cancel()
  throw invalidReply(reply.url, `the status ${reply.status}`)
}

/** Throws `upstream` when the upstream refuses the repository's credentials, since that says nothing about the requested package. */
export function requireCredentialsAccepted(
  reply: UpstreamReply,
  asked: URL,
  { authorization, own }: Pick<UpstreamGetOptions, 'authorization' | 'own'>,
): UpstreamReply {
  const isSent = (authorization !== undefined || own !== undefined) && reply.url.origin === asked.origin
  const isTooLittle = /insufficient_scope/i.test(reply.headers.get('www-authenticate') ?? '')
  if (reply.status !== 401 || !isSent || isTooLittle) return reply
  reply.cancel()
  throw new RegistryError('upstream', `The upstream ${reply.url.host} refuses the credentials of this repository`, {
    code: 'upstream_credentials',
  })
}

/** The next page of a document: Link with rel="next" (RFC 8288). Throws `upstream` for a page at another host. */
export function nextPageOf({ url, headers }: Pick<UpstreamReply, 'url' | 'headers'>): URL | undefined {
  const target = nextLinkIn(headers)
  if (target === undefined) return undefined
  const next = URL.canParse(target, url.href) ? new URL(target, url) : undefined
  if (next?.origin !== url.origin) throw invalidReply(url, 'a page that goes on somewhere else')
  return next
}

export function nextLinkIn(headers: UpstreamReply['headers']): string | undefined {
  return /<([^<>]*)>\s*;\s*rel="?next"?(?:\s*[,;]|\s*$)/i.exec(headers.get('link') ?? '')?.[1]
}

/** Turns `invalid` and `too_large` from a parser into `upstream`: the upstream sent the document, not the client. */
export async function blamingUpstream<T>(url: URL, parse: () => T | Promise<T>): Promise<T> {
  try {
    return await parse()
  } catch (error) {
    if (error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large'))
      throw invalidReply(url, 'something else than was asked for', error)
    throw error
  }
}

/** Presents a draft, or what a format has made, as a reply of the upstream, so that it is stored like any other. */
export function replyWith(content: string | Uint8Array, url: URL): UpstreamReply {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content
  const headers = new Map([['content-length', String(bytes.length)]])
  return { status: 200, url, headers, body: singleChunk(bytes), cancel: () => undefined }
}
