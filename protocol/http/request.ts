/** A request as handlers see it, independent of the HTTP library. */

import type { StoredBlob } from '../contract/records/files.js'
import type { WriteReceipt } from '../stores/blobs/receipt.js'
import type { PublishTarget } from '../stores/publish-target.js'

export interface HttpRequest {
  /** Identifies the request in X-Request-Id and in the log. */
  readonly id: string
  /** Uppercase. */
  readonly method: string
  /** The path as sent, without the query; neither decoded nor normalised. */
  readonly path: string
  /** Without '?'. */
  readonly query: string
  /** Names are in lowercase. Repeated headers are joined with ', '. */
  readonly headers: ReadonlyMap<string, string>
  /** The Content-Length in bytes; undefined for a chunked body or none. */
  readonly length: number | undefined
  /** Can be iterated once. Fails if the client disconnects. */
  readonly body: AsyncIterable<Uint8Array>
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal
  /** Address of the client. Forwarded headers are used only if they come from a trusted proxy. */
  readonly remote: string
  /** Scheme and authority for absolute URLs, without a trailing slash: a configured public URL, never an unchecked Host header. */
  readonly origin: string
  /** The host that the client or a trusted proxy named, unchecked. Absent where another machine has already settled `origin`. */
  readonly host?: string | undefined
  /** Path prefix below which the client sees the registry, for instance '/cairn'; '' at the root of the host. */
  readonly prefix: string
  /** A blob of this machine's content store that the body consists of or contains, so that it need not be written again. */
  readonly stored?: StoredBlob | undefined
  /** Set by the primary for a node that wants to know what the request has stored. */
  readonly receipt?: WriteReceipt | undefined
  /** Set by the verification of an import, never by a client: the request does not count as a download. */
  readonly isUncounted?: true | undefined
  /** Set by `cairn apply`, never by a client. A handler calls it once no other change can intervene. Throws `conflict`. */
  readonly requireUnchanged?: (() => Promise<void>) | undefined
  /** Set by an import, never by a client. Its target records the original date. `waive`: see format/imported-file.ts. */
  readonly imported?: { target: PublishTarget; waive(reason: string): void }
}

export function isRead({ method }: Pick<HttpRequest, 'method'>): boolean {
  return method === 'GET' || method === 'HEAD'
}

/** The beginning of absolute URLs in a reply, without a trailing slash. */
export function siteUrl({ origin, prefix }: Pick<HttpRequest, 'origin' | 'prefix'>): string {
  return origin + prefix
}

/** Whether the client shows pages. Others get JSON where there is no page. */
export function isBrowser({ headers }: Pick<HttpRequest, 'headers'>): boolean {
  return headers.get('accept')?.includes('text/html') === true
}

type View = Partial<Pick<HttpRequest, 'origin' | 'host' | 'prefix' | 'remote' | 'path' | 'query' | 'receipt'>>

/**
 * A copy of the request with other values for some properties. A node that forwards a request passes on the client's address and its own
 * URL.
 */
export function withRequestView(request: HttpRequest, view: View = {}): HttpRequest {
  return {
    id: request.id,
    method: request.method,
    path: request.path,
    query: request.query,
    headers: request.headers,
    length: request.length,
    get body() {
      return request.body
    },
    get signal() {
      return request.signal
    },
    remote: request.remote,
    origin: request.origin,
    host: view.origin === undefined ? request.host : undefined,
    prefix: request.prefix,
    receipt: request.receipt,
    isUncounted: request.isUncounted,
    ...view,
  }
}
