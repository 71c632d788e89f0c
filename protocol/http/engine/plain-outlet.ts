/** The response to a plain read, written to its socket as HTTP/1.1. The head is sent together with the beginning of the body. */
import type { Socket } from 'node:net'
import type { ReplyHead } from '../reply-head.js'
import { NodeOutlet } from './node-outlet.js'

export interface PlainOutletOptions {
  socket: Socket
  address: string
  /** How long the connection is kept after the response. */
  idleMs: number
  /** Called when the socket has been given the whole response. */
  ended: () => void
}

export class PlainOutlet extends NodeOutlet {
  readonly #options: PlainOutletOptions
  /** The head, until it is sent. */
  #head = ''
  #isChunked = false
  #isLast = false

  constructor(options: PlainOutletOptions) {
    super({ request: undefined, address: options.address, sendContinue: undefined })
    this.#options = options
  }

  override begin(head: ReplyHead, size: number | undefined, close: boolean): void {
    this.#isChunked = size === undefined
    super.begin(head, size, close)
  }

  protected override writeHead({ text }: ReplyHead, length: number | string | undefined, close: boolean): void {
    const size = length === undefined ? '' : `content-length: ${length}\r\n`
    const framing = this.#isChunked ? 'Transfer-Encoding: chunked\r\n' : size
    const connection = close ? 'close' : `keep-alive\r\nKeep-Alive: timeout=${this.#options.idleMs / 1000}`
    this.#head = `HTTP/1.1 ${text}\r\n${framing}Date: ${httpDate()}\r\nConnection: ${connection}\r\n\r\n`
    this.#isLast = close
  }

  protected override writeSlice(slice: Uint8Array, written: () => void): void {
    const { socket } = this.#options
    socket.cork()
    this.#writeText(this.#isChunked ? `${slice.byteLength.toString(16)}\r\n` : '')
    // The socket reports that it is closed only later, and until then every write fails at once.
    socket.write(slice, (error) => (error ? this.abandon() : written()))
    if (this.#isChunked) socket.write('\r\n')
    socket.uncork()
  }

  protected override writeEnd(body?: Uint8Array): void {
    const { socket, ended } = this.#options
    socket.cork()
    this.#writeText(this.#isChunked ? '0\r\n\r\n' : '')
    if (body?.byteLength) socket.write(body)
    socket.uncork()
    if (this.#isLast) socket.destroySoon()
    ended()
  }

  protected override writeEarly(): void {
    throw new TypeError('A plain read has no body that a reply could come before')
  }

  protected override cut(): void {
    this.#options.socket.destroy()
  }

  #writeText(text: string): void {
    if (this.#head !== '' || text !== '') this.#options.socket.write(this.#head + text)
    this.#head = ''
  }
}

let date = { second: 0, text: '' }

function httpDate(): string {
  const second = Math.floor(Date.now() / 1000)
  if (second !== date.second) date = { second, text: new Date(second * 1000).toUTCString() }
  return date.text
}
