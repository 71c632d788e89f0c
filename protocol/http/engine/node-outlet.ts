/**
 * Adapts a response of Node's own HTTP modules to the Outlet interface. Chunks are not copied: the next one is written when the kernel has
 * accepted the previous one, so a response holds one chunk in memory however slow its client is.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { constants, type OutgoingHttpHeaders, type ServerHttp2Stream } from 'node:http2'
import type { Readable } from 'node:stream'
import type { RequestFault } from '../engine.js'
import type { Outlet } from '../outlet.js'
import type { ReplyHead } from '../reply-head.js'

/**
 * Number of bytes written at a time. Large slices save processor time. But progress is visible only between two slices, so a client that
 * took longer than QUICK_MS for the last one gets a small one, which it can accept well within its idle timeout.
 */
const LARGE_SLICE = 256 * 1024
const SMALL_SLICE = 32 * 1024
const QUICK_MS = 100
const NOTHING = new Uint8Array()
const ignore = (): void => undefined

interface NodeOutletOptions {
  /** undefined: the request has no body. */
  request: Readable | undefined
  address: string
  /** The client waits for "100 Continue" before it sends the body. */
  sendContinue: (() => void) | undefined
}

export abstract class NodeOutlet implements Outlet {
  readonly strict = true
  readonly address: string
  readonly #request: Readable | undefined
  readonly #sendContinue: (() => void) | undefined
  #alive = true
  #complete = false
  #slice = SMALL_SLICE
  #wake: (() => void) | undefined
  #gone: (() => void) | undefined

  constructor({ request, address, sendContinue }: NodeOutletOptions) {
    this.#request = request
    this.address = address
    this.#sendContinue = sendContinue
    // The same events close the response.
    request?.on('error', ignore)
  }

  /** `length` undefined: no Content-Length. `close`: the connection will not be used for another request. */
  protected abstract writeHead(head: ReplyHead, length: number | string | undefined, close: boolean): void
  protected abstract writeSlice(slice: Uint8Array, written: () => void): void
  /** `body`: the complete body, if no slice was written. */
  protected abstract writeEnd(body?: Uint8Array): void
  /** Sends the complete body while the client is still sending. The connection must stay open. */
  protected abstract writeEarly(text: Uint8Array): void
  /** `complete`: the client has received the whole response, or is about to. */
  protected abstract cut(complete: boolean): void

  end(head: ReplyHead, body: string | Uint8Array, close: boolean): void {
    if (!this.#alive) return
    this.#alive = false
    this.writeHead(head, typeof body === 'string' ? Buffer.byteLength(body) : body.byteLength, close)
    // Node would send a string together with the headers, using one encoding for both.
    this.writeEnd(typeof body === 'string' ? Buffer.from(body) : body)
  }

  endWithoutBody(head: ReplyHead, length: string | undefined, close: boolean): void {
    if (!this.#alive) return
    this.#alive = false
    this.writeHead(head, length, close)
    this.writeEnd()
  }

  endEarly(head: ReplyHead, text: Uint8Array): number {
    if (this.#alive) {
      this.#complete = true
      this.writeHead(head, text.byteLength, true)
      this.writeEarly(text)
    }
    return text.byteLength
  }

  begin(head: ReplyHead, size: number | undefined, close: boolean): void {
    if (this.#alive) this.writeHead(head, size, close)
  }

  async write(chunk: Uint8Array, taken: (bytes: number) => void): Promise<void> {
    for (let at = 0; at < chunk.byteLength && this.#alive;) {
      const slice = chunk.subarray(at, at + this.#slice)
      const begunAt = performance.now()
      await new Promise<void>((resolve) => {
        this.#wake = resolve
        this.writeSlice(slice, () => resolve())
      })
      this.#slice = performance.now() - begunAt < QUICK_MS ? LARGE_SLICE : SMALL_SLICE
      at += slice.byteLength
      taken(slice.byteLength)
    }
  }

  finish(): void {
    if (!this.#alive) return
    this.#alive = false
    this.writeEnd()
  }

  /** Nothing to do: Node's own timeouts apply only to connections without a request. */
  holdOpen(): void {}

  onAborted(gone: () => void): void {
    this.#gone = gone
  }

  onData(receive: (chunk: Uint8Array, last: boolean) => void): void {
    this.#sendContinue?.()
    this.#request?.on('data', (chunk: Buffer) => receive(chunk, false))
    this.#request?.once('end', () => receive(NOTHING, true))
  }

  pause(): void {
    this.#request?.pause()
  }

  resume(): void {
    this.#request?.resume()
  }

  close(): void {
    if (!this.#alive) return
    this.#alive = false
    this.cut(this.#complete)
    this.#wake?.()
  }

  /** Call this when the response is closed, or its connection can no longer be used for it. */
  abandon(): void {
    if (!this.#alive) return
    this.#alive = false
    this.#wake?.()
    this.#gone?.()
  }
}

/** A response over HTTP/1.0 or HTTP/1.1, sent by Node's own `http` module. */
export class Http1Outlet extends NodeOutlet {
  readonly #response: ServerResponse
  readonly #request: IncomingMessage

  constructor(request: IncomingMessage, response: ServerResponse, address: string, expectsContinue: boolean) {
    super({ request, address, sendContinue: expectsContinue ? () => response.writeContinue() : undefined })
    this.#request = request
    this.#response = response.on('error', ignore)
  }

  protected override writeHead(
    { status, reason, pairs: headers }: ReplyHead,
    length: number | string | undefined,
    close: boolean,
  ): void {
    if (length !== undefined) headers.push('content-length', String(length))
    if (close) headers.push('connection', 'close')
    this.#response.writeHead(status, reason, headers)
  }

  protected override writeSlice(slice: Uint8Array, written: () => void): void {
    this.#response.write(slice, written)
  }

  protected override writeEnd(body?: Uint8Array): void {
    this.#response.end(body)
  }

  /** Writes the body without ending the response, because Node would then close the connection. */
  protected override writeEarly(text: Uint8Array): void {
    this.#response.write(text)
  }

  protected override cut(complete: boolean): void {
    const { socket } = this.#request
    if (complete) socket.destroySoon()
    // In HTTP/1.0, an orderly end of the connection marks the end of the body.
    else if (this.#request.httpVersion === '1.0') socket.resetAndDestroy()
    else socket.destroy()
  }
}

/**
 * A response over HTTP/2, sent by Node's own `http2` module: one stream of a connection that other requests share. It writes to the stream
 * directly, because Node's response object requests trailers, and when a client resets such a stream at the wrong moment, Node 20 loops
 * forever and Node 22 aborts.
 */
export class Http2Outlet extends NodeOutlet {
  readonly #stream: ServerHttp2Stream

  constructor(stream: ServerHttp2Stream, address: string, expectsContinue: boolean) {
    const sendContinue = () => stream.additionalHeaders({ ':status': constants.HTTP_STATUS_CONTINUE })
    super({ request: stream, address, sendContinue: expectsContinue ? sendContinue : undefined })
    this.#stream = stream
    stream.once('close', () => this.abandon())
  }

  /** HTTP/2 has neither reason phrases nor connection headers. */
  protected override writeHead({ status, pairs }: ReplyHead, length: number | string | undefined): void {
    const headers: OutgoingHttpHeaders = { ':status': status }
    for (let i = 0; i < pairs.length; i += 2) headers[pairs[i] ?? ''] = pairs[i + 1]
    if (length !== undefined) headers['content-length'] = length
    this.#stream.respond(headers)
  }

  protected override writeSlice(slice: Uint8Array, written: () => void): void {
    this.#stream.write(slice, written)
  }

  protected override writeEnd(body?: Uint8Array): void {
    this.#stream.end(body)
  }

  protected override writeEarly(text: Uint8Array): void {
    this.#stream.end(text)
  }

  protected override cut(complete: boolean): void {
    if (complete) this.#stream.close(constants.NGHTTP2_NO_ERROR)
    // Even with an error code, `close` first ends the body, and a body without a length would then look complete.
    else this.#stream.destroy(new Error('The reply broke off'))
  }
}

/**
 * Converts errors of Node's HTTP parser, and its timeouts, to the reply that the client gets. undefined: the connection itself failed, so
 * nobody can be answered.
 */
export function faultOfError(error: Error): RequestFault | undefined {
  const { code = '', reason, rawPacket } = error as ParserError
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return { status: 408, detail: 'The request took too long to arrive' }
  if (code === 'HPE_HEADER_OVERFLOW') return overflow(rawPacket)
  if (code === 'HPE_CHUNK_EXTENSIONS_OVERFLOW') return { status: 413, detail: 'The chunk extensions are too long' }
  if (code === 'HPE_PAUSED_H2_UPGRADE') return { status: 505, detail: 'HTTP/2 is offered over TLS only' }
  if (!code.startsWith('HPE_')) return undefined
  return { status: 400, detail: `The request cannot be understood: ${reason ?? code}` }
}

interface ParserError extends NodeJS.ErrnoException {
  reason?: string
  /** The bytes that were read last. */
  rawPacket?: Buffer
}

/** The parser gives up long after Cairn's own limit. A line end in the last bytes means that the headers had begun. */
function overflow(last: Buffer | undefined): RequestFault {
  if (last?.includes('\r\n')) return { status: 431, detail: 'The request line and headers are too long' }
  return { status: 414, detail: 'The URL is too long' }
}
