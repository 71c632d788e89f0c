/**
 * Writes one response to the connection at the client's speed, with no more than one chunk in memory. Does nothing once the response has
 * ended or the connection is closed.
 */
import { RegistryError } from '../runtime/errors.js'
import type { Outlet } from './outlet.js'
import { isWhole, type Reply, sizeOf } from './reply.js'
import { ReplyHead } from './reply-head.js'

interface AnsweredRequest {
  readonly method: string
  readonly id: string
}

export class ResponseWriter {
  readonly #out: Outlet
  readonly #request: AnsweredRequest
  #alive = true
  /** The client has not accepted the current chunk yet. */
  waiting = false
  /** A body of known length has begun. */
  isSized = false
  /** Number of bytes of the body that were sent. */
  bytes = 0
  /** When the client last accepted bytes. */
  movedAt = performance.now()

  constructor(out: Outlet, request: AnsweredRequest) {
    this.#out = out
    this.#request = request
  }

  /** More can still be sent. */
  get alive(): boolean {
    return this.#alive
  }

  /** Call this when the response has ended or its connection is closed. */
  stop(): void {
    this.#alive = false
  }

  /** Sends the complete response at once: its body is small, or the request is a HEAD. */
  whole(reply: Reply, close: boolean): void {
    if (!this.#alive) return
    this.#alive = false
    sendWhole(this.#out, this.#request, reply, close)
  }

  /** Sends the complete response while the client is still sending. The connection stays open. */
  early(reply: Reply, text: Uint8Array): void {
    if (this.#alive) this.bytes = this.#out.endEarly(new ReplyHead(reply, this.#request.id), text)
  }

  /** Sends a body with a Content-Length of `size`, which must not be 0 and must match the total size of the chunks. */
  async sized(reply: Reply, chunks: AsyncIterable<Uint8Array>, size: number, close: boolean): Promise<void> {
    this.#begin(reply, size, close)
    await this.#exactly(chunks, size)
  }

  /** Sends the rest of a body of `size` bytes, after the head and `sent` bytes. */
  async rest(rest: Uint8Array | AsyncIterable<Uint8Array>, sent: number, size: number): Promise<void> {
    this.bytes = sent
    this.isSized = true
    if (!(rest instanceof Uint8Array)) return this.#exactly(rest, size)
    await this.#write(rest)
    this.#finish()
  }

  /** Sends a non-empty body that is in memory. Its length is known, so nothing is copied. */
  async inMemory(reply: Reply, body: Uint8Array, close: boolean): Promise<void> {
    this.#begin(reply, body.byteLength, close)
    await this.#write(body)
    this.#finish()
  }

  async chunked(reply: Reply, chunks: AsyncIterable<Uint8Array>, close: boolean): Promise<void> {
    this.#begin(reply, undefined, close)
    for await (const chunk of chunks) {
      if (chunk.byteLength > 0) await this.#write(chunk)
      if (!this.#alive) return
    }
    this.#finish()
  }

  async #exactly(chunks: AsyncIterable<Uint8Array>, size: number): Promise<void> {
    // The chunk that completes the body is copied and held back until the stream has ended, because further bytes would make the body
    // wrong.
    let last: Uint8Array | undefined
    for await (const chunk of chunks) {
      if (!this.#alive) return
      if (last !== undefined || this.bytes + chunk.byteLength > size) throw wrongLength(size)
      if (this.bytes + chunk.byteLength === size) last = Uint8Array.prototype.slice.call(chunk)
      else await this.#write(chunk)
    }
    if (last) await this.#write(last)
    if (this.#alive && this.bytes !== size) throw wrongLength(size)
    this.#finish()
  }

  #begin(reply: Reply, size: number | undefined, close: boolean): void {
    this.isSized = size !== undefined
    if (this.#alive) this.#out.begin(new ReplyHead(reply, this.#request.id), size, close)
  }

  #finish(): void {
    if (!this.#alive) return
    this.#alive = false
    this.#out.finish()
  }

  async #write(chunk: Uint8Array): Promise<void> {
    if (!this.#alive) return
    this.waiting = true
    await this.#out.write(chunk, this.#taken)
    this.waiting = false
  }

  readonly #taken = (bytes: number): void => {
    this.bytes += bytes
    this.movedAt = performance.now()
  }
}

/** Sends a reply whose body is in memory, or that has none. */
export function sendWhole(out: Outlet, request: AnsweredRequest, reply: Reply, close: boolean): void {
  const { body = '' } = reply
  const head = new ReplyHead(reply, request.id)
  if (isBodiless(request.method, reply)) out.endWithoutBody(head, lengthOf(reply), close)
  else if (isWhole(body)) out.end(head, body, close)
  else throw new TypeError('Not a body in memory')
}

/** Number of bytes sent for a reply whose body is in memory. */
export function sentSize(method: string, reply: Reply): number {
  return isBodiless(method, reply) ? 0 : (sizeOf(reply.body) ?? 0)
}

function isBodiless(method: string, { status }: Reply): boolean {
  return method === 'HEAD' || hasNoContent(status)
}

/** These replies have neither a body nor a Content-Length (RFC 9110, 8.6). */
function hasNoContent(status: number): boolean {
  return status === 204 || status === 304
}

/** A handler that answers HEAD without opening a body sets the length itself. */
function lengthOf(reply: Reply): string | undefined {
  if (hasNoContent(reply.status)) return undefined
  if (reply.body === undefined) return reply.headers['content-length'] ?? '0'
  return sizeOf(reply.body)?.toString()
}

function wrongLength(size: number): RegistryError {
  return new RegistryError('corrupt', `A body of ${size} bytes was announced, and the bytes are more or fewer`)
}
