/**
 * The connection of one request, as an HTTP engine offers it to the rest of this folder: the response, and the bytes of the request's
 * body. A response is sent by `end`, `endWithoutBody` or `endEarly`, or by `begin`, any number of `write` calls and `finish`. All methods
 * do nothing once the response has ended, after `close`, and after `onAborted` was called.
 */
import type { ReplyHead } from './reply-head.js'

export interface Outlet {
  /** The engine's parser reliably finds the end of a chunked body, so the next request on the connection can be trusted. */
  readonly strict: boolean
  /** `end` copies the body before it returns, so that its buffer can be used again. */
  readonly copiesAtOnce?: true
  /** Address of the peer; '' if the connection is closed. */
  readonly address: string
  /** Sends the complete response. The engine buffers what the client does not accept at once, so `body` must be small. */
  end(head: ReplyHead, body: string | Uint8Array, close: boolean): void
  /** `length`: the Content-Length that a GET would get; undefined: none is sent. */
  endWithoutBody(head: ReplyHead, length: string | undefined, close: boolean): void
  /**
   * Sends the complete response while the client is still sending. The connection stays open until `close`, so that the client can read
   * it. Returns the length of the body, because an engine may add a line end to the text.
   */
  endEarly(head: ReplyHead, text: Uint8Array): number
  /** `size`: size of the whole body, not 0; undefined: known only at the end. */
  begin(head: ReplyHead, size: number | undefined, close: boolean): void
  /**
   * Resolves when the buffer of `chunk` may be reused, or the connection is closed. `taken` is called with the number of bytes that the
   * client's side has accepted since the last call. Only one call at a time.
   */
  write(chunk: Uint8Array, taken: (bytes: number) => void): Promise<void>
  /** Writes part of a body with a known length without waiting, and returns how many bytes were accepted. The buffer may be reused. */
  tryWrite?(chunk: Uint8Array): number
  /** Call this after every byte of the body was written. */
  finish(): void
  /** Called every few seconds while the client may be slow, so that the engine does not treat the connection as idle. */
  holdOpen(): void
  onAborted(gone: () => void): void
  /** The receiver owns the chunks. The last one may be empty. */
  onData(receive: (chunk: Uint8Array, last: boolean) => void): void
  /** Stops `onData` until `resume`, except for bytes that were already read. */
  pause(): void
  resume(): void
  /** Closes the connection at once. An incomplete response must not look complete to the client. */
  close(): void
}
