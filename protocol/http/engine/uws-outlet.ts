/**
 * Adapts a response of uWebSockets.js to the Outlet interface. Each call into the library costs more than the bytes it transfers, so the
 * head is sent in one call. The library aborts the process when a response is used after its end, so every method checks first.
 */
import type { HttpResponse } from 'uWebSockets.js'
import { addressText } from '../address.js'
import type { Outlet } from '../outlet.js'
import type { ReplyHead } from '../reply-head.js'
import { UNREAD_FROM_BYTES, type UnreadReplies } from './uws-unread.js'

/**
 * Number of bytes of a chunked body written at a time. Including its length line, a slice fits into the library's buffer of 16 KiB. For a
 * longer slice the library sends the length first, and if the connection accepts no more at that moment, it loses the bytes.
 */
const SLICE = 16 * 1024 - 64

/** The library's build for Node 24 sends a string as Latin-1 if all its characters fit, so only ASCII may be passed as a string. */
function asUtf8(text: string): string | Uint8Array {
  return Buffer.byteLength(text) === text.length ? text : Buffer.from(text)
}

export class UwsOutlet implements Outlet {
  /** The parser accepts chunks that other parsers reject, and continues after them. */
  readonly strict = false
  readonly copiesAtOnce = true
  /** The connection is closed after this response, whatever the caller says. */
  isLast = false
  /** Takes over the connection after a large body with a known length. undefined: the client does not need that. */
  unread: UnreadReplies | undefined
  readonly #response: HttpResponse
  #alive = true
  /** While the library runs the request's handler, it combines writes on its own. */
  #handling = true
  #reading = true
  #size: number | undefined
  /** The head of a response with a known length. It is sent together with the first bytes, in one packet instead of two. */
  #head: (() => void) | undefined
  #listening = false
  #wake: (() => void) | undefined

  constructor(response: HttpResponse) {
    this.#response = response
  }

  get address(): string {
    return this.#alive ? addressText(new Uint8Array(this.#response.getRemoteAddress())) : ''
  }

  /** Call this when the request's handler has returned. */
  handled(): void {
    this.#handling = false
  }

  end(head: ReplyHead, body: string | Uint8Array, close: boolean): void {
    if (!this.#alive) return
    this.#together(() => {
      this.#write(head)
      this.#response.end(typeof body === 'string' ? asUtf8(body) : body, close || this.isLast)
    })
    this.#alive = false
  }

  endWithoutBody(head: ReplyHead, length: string | undefined, mustClose: boolean): void {
    if (!this.#alive) return
    const close = mustClose || this.isLast
    if (close) this.#stopReading()
    this.#together(() => {
      this.#write(head)
      // The library's own method for a length without a body leaves the response unfinished and aborts the process.
      if (length !== undefined) this.#response.writeHeader('content-length', length)
      if (close) this.#response.writeHeader('connection', 'close')
      this.#response.endWithoutBody()
    })
    this.#alive = false
  }

  /**
   * The library cannot do this, so the rest of the response is sent as the value of a header. The line end after it becomes part of the
   * body.
   */
  endEarly(head: ReplyHead, text: Uint8Array): number {
    const length = text.byteLength + 2
    if (!this.#alive) return length
    this.#together(() => {
      this.#write(head)
      const rest = Buffer.concat([Buffer.from(`close\r\ncontent-length: ${length}\r\n\r\n`), text])
      this.#response.writeHeader('connection', rest)
    })
    return length
  }

  begin(head: ReplyHead, size: number | undefined, mustClose: boolean): void {
    if (!this.#alive) return
    const close = mustClose || this.isLast
    this.#size = size
    if (close || (size ?? 0) <= UNREAD_FROM_BYTES) this.unread = undefined
    if (close) this.#stopReading()
    const write = (): void => {
      this.#write(head)
      if (close || this.unread) this.#response.writeHeader('connection', 'close')
    }
    // The library's buffer must be empty before the first slice of a chunked body.
    if (size === undefined) this.#together(write)
    else this.#head = write
  }

  async write(chunk: Uint8Array, taken: (bytes: number) => void): Promise<void> {
    for (let at = 0; at < chunk.byteLength && this.#alive;) {
      const rest = at === 0 ? chunk : chunk.subarray(at)
      const [sent, full] = this.#size === undefined ? this.#writeSlice(rest) : this.#writeSized(rest, this.#size)
      at += sent
      if (sent > 0) taken(sent)
      if (this.#alive && !this.#listening) this.#listen(taken)
      if (full) await this.#writable()
    }
  }

  tryWrite(chunk: Uint8Array): number {
    return this.#alive && this.#size !== undefined ? this.#writeSized(chunk, this.#size)[0] : 0
  }

  finish(): void {
    // A response with a known length ends with its last byte.
    if (this.#alive) this.#together(() => this.#response.end(''))
    this.#alive = false
  }

  /** The library closes idle connections after 10 s. These calls reset its timer. */
  holdOpen(): void {
    if (!this.#alive) return
    this.#response.pause()
    // A paused connection does not report that it can be written to again.
    if (this.#reading || this.#wake) this.#response.resume()
    // The kernel reports a connection as writable only when a third of its buffer is free, which takes a slow reader too long. Another
    // attempt shows whether the client has read anything.
    if (this.#size !== undefined) this.#wake?.()
  }

  onAborted(gone: () => void): void {
    this.#response.onAborted(() => {
      this.#alive = false
      this.#wake?.()
      gone()
    })
  }

  onData(receive: (chunk: Uint8Array, last: boolean) => void): void {
    // The library reuses the memory.
    this.#response.onData((chunk, last) => receive(new Uint8Array(chunk.slice(0)), last))
  }

  pause(): void {
    if (this.#alive) this.#response.pause()
    this.#reading = false
  }

  resume(): void {
    if (this.#alive) this.#response.resume()
    this.#reading = true
  }

  close(): void {
    if (!this.#alive) return
    this.#alive = false
    this.#response.close()
  }

  /** The library writes the status line verbatim, so the headers can follow in the same call. */
  #write(head: ReplyHead): void {
    this.#response.writeStatus(asUtf8(head.text))
  }

  /**
   * The library can be told to close the connection only when it ends a response with a body. In all other cases, reading stops so that no
   * further request is processed.
   */
  #stopReading(): void {
    this.#response.pause()
    this.#reading = false
  }

  #together(write: () => void): void {
    const head = this.#head
    this.#head = undefined
    const all = (): void => {
      head?.()
      write()
    }
    if (this.#handling) all()
    else this.#response.cork(all)
  }

  #writeSized(chunk: Uint8Array, size: number): [sent: number, full: boolean] {
    if (this.unread) return this.#writeUnfinished(chunk, size, this.unread)
    let result: [number, boolean] = [0, false]
    this.#together(() => {
      const before = this.#response.getWriteOffset()
      const [, complete] = this.#response.tryEnd(chunk, size)
      if (complete) this.#alive = false
      const sent = complete ? chunk.byteLength : this.#response.getWriteOffset() - before
      result = [sent, sent < chunk.byteLength]
    })
    return result
  }

  /** The first call announces the length. Later ones claim one more byte, so that the library goes on waiting after the last. */
  #writeUnfinished(chunk: Uint8Array, size: number, unread: UnreadReplies): [sent: number, full: boolean] {
    const isFirst = this.#head !== undefined
    const before = this.#response.getWriteOffset()
    this.#together(() => {
      const [isTaken] = isFirst ? this.#response.tryEnd(chunk.subarray(0, 1), size) : [true]
      const rest = isFirst ? chunk.subarray(1) : chunk
      if (isTaken && rest.byteLength > 0) this.#response.tryEnd(rest, size + 1)
    })
    const after = this.#response.getWriteOffset()
    if (after === size) {
      this.#alive = false
      unread.keep(this.#response, size)
    }
    return [after - before, after - before < chunk.byteLength]
  }

  #writeSlice(chunk: Uint8Array): [sent: number, full: boolean] {
    const slice = chunk.subarray(0, SLICE)
    let taken = true
    this.#together(() => {
      taken = this.#response.write(slice)
    })
    return [slice.byteLength, !taken]
  }

  /**
   * A write of less than 16 KiB counts as sent even if the connection is full, and its rest stays in the library. Without a listener, the
   * library sends that rest, and closes the connection 10 s later. With one, it sends the rest only when the response is written or corked.
   */
  #listen(taken: (bytes: number) => void): void {
    this.#listening = true
    this.#response.onWritable(() => {
      this.#response.cork(() => undefined)
      taken(0)
      this.#wake?.()
      return true
    })
  }

  async #writable(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#wake = resolve
    })
    this.#wake = undefined
  }
}
