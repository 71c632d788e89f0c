/**
 * A reply is a value. HEAD, ranges, conditional requests, compression and backpressure are applied to it in one place (conditional.ts,
 * engine/server.ts); handlers only return the complete reply to a plain GET.
 */
import type { Bytes } from '../runtime/bytes.js'

export interface Reply {
  status: number
  /** Replaces the standard phrase in the status line with a description of the error, as returned by `reasonPhrase`. */
  reason?: string | undefined
  /** Names are in lowercase. `etag` and `last-modified` enable conditional requests; a Bytes body enables ranges. */
  headers: Record<string, string>
  /** The body can change while `last-modified` stays the same, so If-Modified-Since is ignored. */
  isDateWeak?: true
  /** Value of the Content-Range header. It is separate from `headers`, which all ranges of a file share. */
  contentRange?: string
  /** Strings are sent as UTF-8. A stream is sent in chunks as they arrive. */
  body?: string | Uint8Array | Bytes | ReplyStream
}

/** `size`: the number of bytes, if it is known. A stream has no ranges even then. */
type ReplyStream = AsyncIterable<Uint8Array> & { readonly size?: number }

export function json(value: unknown, status = 200, headers: Record<string, string> = {}): Reply {
  return { status, headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(value) }
}

export function text(value: string, status = 200, headers: Record<string, string> = {}): Reply {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8', ...headers }, body: value }
}

export function empty(status = 204, headers: Record<string, string> = {}): Reply {
  return { status, headers }
}

type Body = NonNullable<Reply['body']>

export function isWhole(body: Body): body is string | Uint8Array {
  return typeof body === 'string' || body instanceof Uint8Array
}

/** Bytes have a `read` method too, so a value that is iterable counts as a stream. */
export function isStream(body: Body): body is ReplyStream {
  return typeof body === 'object' && Symbol.asyncIterator in body
}

/** undefined: the size is known only at the end of the body. */
export function sizeOf(body: Reply['body']): number | undefined {
  if (body === undefined) return 0
  if (typeof body === 'string') return Buffer.byteLength(body)
  if (body instanceof Uint8Array) return body.byteLength
  return body.size
}

/** Larger bodies are not passed to the HTTP library as a whole, because it would copy what a slow client does not take. */
export const SMALL_BYTES = 64 * 1024

/** Whether the body is in memory and small enough to be copied for a slow client. */
export function isSmall({ body }: Reply): boolean {
  return body === undefined || (isWhole(body) && body.length <= SMALL_BYTES)
}

/** Replaces small Bytes that are available without waiting by the bytes themselves, so that they are sent together with the head. */
export function unwrapped(reply: Reply): Reply {
  const { body } = reply
  if (body === undefined || isWhole(body) || isStream(body) || body.size > SMALL_BYTES) return reply
  const whole = body.whole ?? body.part?.(0, body.size)
  return whole ? { ...reply, body: whole } : reply
}

/** The next bytes of a body with a known length, at most as many as `into` holds, if they are available without waiting. */
export function nextOf(body: Body, sent: number, size: number, into: Uint8Array): Uint8Array | undefined {
  if (body instanceof Uint8Array) return body.subarray(sent)
  if (typeof body === 'string' || isStream(body)) return undefined
  return body.part?.(sent, Math.min(size, sent + into.length), into)
}

/** The body after its first `sent` bytes. */
export function restOf(
  body: Body,
  sent: number,
  size: number,
  signal: AbortSignal,
): Uint8Array | AsyncIterable<Uint8Array> {
  if (isWhole(body)) return (typeof body === 'string' ? Buffer.from(body) : body).subarray(sent)
  return isStream(body) ? body : body.read({ start: sent, end: size }, signal)
}

/** The bytes of a body in memory. */
export function bytesOf({ body }: Reply): Uint8Array {
  if (body instanceof Uint8Array) return body
  return Buffer.from(typeof body === 'string' ? body : '')
}

/** A range of Bytes, as Bytes. `end` is exclusive. */
export function slice(bytes: Bytes, start: number, end: number): Bytes {
  return {
    size: end - start,
    source: bytes.source,
    part: (from, to, into) => bytes.part?.(start + from, start + to, into),
    read: (range, signal) =>
      bytes.read({ start: start + (range?.start ?? 0), end: range === undefined ? end : start + range.end }, signal),
  }
}
