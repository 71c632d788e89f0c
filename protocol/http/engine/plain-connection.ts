/**
 * A connection of the Node engine for as long as it has carried only plain reads (plain-read.ts). They are answered directly on the socket,
 * since the request and response objects of Node's `http` module cost as much as all the rest of a small reply. The first bytes that are
 * anything else go to that module, which keeps the connection from then on.
 */
import type { Socket } from 'node:net'
import { normalizeAddress } from '../address.js'
import type { Accept } from '../engine.js'
import { PlainOutlet } from './plain-outlet.js'
import { plainRead } from './plain-read.js'

export interface PlainOptions {
  accept: Accept
  /** Gives a connection to Node's parser. */
  parse: (socket: Socket) => void
  maxHeaderBytes: number
  /** How long the first request may take to arrive. */
  firstMs: number
  /** How long the connection is kept between two requests. */
  idleMs: number
}

export class PlainConnection {
  readonly #socket: Socket
  readonly #options: PlainOptions
  readonly #address: string
  /** The response that has not ended yet. */
  #current: PlainOutlet | undefined
  #isHandedOver = false

  constructor(socket: Socket, options: PlainOptions) {
    this.#socket = socket
    this.#options = options
    this.#address = normalizeAddress(socket.remoteAddress ?? '') ?? ''
    socket.setTimeout(options.firstMs)
    socket.on('data', this.#receive).on('end', this.#end).on('timeout', this.#expire)
    // The socket closes after an error.
    socket.on('error', () => undefined).on('close', () => this.#current?.abandon())
  }

  closeIfIdle(): void {
    if (!this.#current && !this.#isHandedOver) this.#socket.destroySoon()
  }

  readonly #receive = (chunk: Buffer): void => {
    const socket = this.#socket
    const { accept, maxHeaderBytes, idleMs } = this.#options
    // If a reply has closed the connection, it was the last one.
    if (!socket.writable) return
    if (this.#current) {
      socket.pause().unshift(chunk)
      return
    }
    // Node knows how to hold back a client that goes on asking without reading.
    const head = socket.writableLength === 0 ? plainRead(chunk, maxHeaderBytes) : undefined
    if (!head) {
      this.#handOver(chunk)
      return
    }
    if (socket.timeout !== idleMs) socket.setTimeout(idleMs)
    this.#current = new PlainOutlet({ socket, address: this.#address, idleMs, ended: this.#next })
    accept(this.#current, head)
  }

  readonly #next = (): void => {
    this.#current = undefined
    if (this.#socket.isPaused()) this.#socket.resume()
  }

  /** A client that has closed its side counts as gone, as it does in Node's module. */
  readonly #end = (): void => {
    if (this.#current) this.#socket.destroy()
    else this.#socket.end()
  }

  /** Exchanges have their own timeout. */
  readonly #expire = (): void => {
    if (!this.#current) this.#socket.destroy()
  }

  #handOver(chunk: Buffer): void {
    const socket = this.#socket
    this.#isHandedOver = true
    socket.setTimeout(0)
    socket.off('data', this.#receive).off('end', this.#end).off('timeout', this.#expire)
    socket.pause().unshift(chunk)
    this.#options.parse(socket)
    socket.resume()
    // The parser gets new bytes directly from the system, so those that were read must reach it first.
    while (!socket.isPaused() && socket.read() !== null);
  }
}
