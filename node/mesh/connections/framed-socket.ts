/**
 * Frames of the peer protocol over a TLS connection. Incoming frames are handled at once, since credit limits how many there are. Outgoing
 * frames wait for the other side, up to a timeout.
 */
import type { OnReadOpts } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { encodePeerFrame, type PeerFrame, PeerFrames } from '../../../protocol/contract/wire/peer.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type FrameHandlers, type FrameStream, gone } from './frames.js'

/** Limit on bytes handed to the socket that the system has not taken yet. */
const WRITING_BYTES = 1_048_576
/** The connection is closed if the peer accepts nothing for this long. */
const STUCK_MS = 30_000
/** An idle connection is closed after this time and reopened when it is needed. */
const IDLE_MS = 300_000

export class FramedSocket implements FrameStream {
  readonly socket: TLSSocket
  readonly #frames = new PeerFrames((id, bytes) => this.#handlers?.memory?.(id, bytes))
  #handlers: FrameHandlers | undefined
  #turn: Promise<void> = Promise.resolve()
  #closed = false

  /**
   * `make` returns an accepted socket, or connects one with `onread`. With `onread`, Node.js writes incoming bytes directly to their
   * destination. Without it, Node.js allocates a buffer per TLS record, and receiving takes twice the CPU time because of garbage
   * collection.
   */
  constructor(make: (onread: OnReadOpts) => TLSSocket) {
    const callback = (bytes: number): boolean => {
      this.#read(() => [this.#frames.filled(bytes)])
      return true
    }
    this.socket = make({ buffer: () => this.#frames.room, callback })
  }

  /** Starts reading, once the TLS handshake is complete. */
  open(handlers: FrameHandlers): this {
    this.#handlers = handlers
    const { socket } = this
    socket.setNoDelay(true)
    socket.setTimeout(IDLE_MS, () => this.abort())
    socket.on('data', (chunk: Buffer) => this.#read(() => this.#frames.push(chunk)))
    socket.on('end', () => this.abort())
    socket.on('error', () => this.abort())
    socket.on('close', () => this.#end())
    return this
  }

  get closed(): boolean {
    return this.#closed
  }

  send(frame: PeerFrame): Promise<void> {
    const done = this.#turn.then(() => this.#write(frame))
    this.#turn = done.catch(() => undefined)
    return done
  }

  post(frame: PeerFrame): void {
    this.send(frame).catch(() => undefined)
  }

  abort(): void {
    this.socket.destroy()
  }

  #read(frames: () => Iterable<PeerFrame | undefined>): void {
    if (this.#closed) return
    try {
      for (const frame of frames()) if (frame) this.#handlers?.frame(frame)
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'invalid') this.#handlers?.malformed(error)
      this.abort()
    }
  }

  async #write(frame: PeerFrame): Promise<void> {
    if (this.#closed || !this.socket.writable) throw gone()
    this.socket.cork()
    for (const part of encodePeerFrame(frame)) this.socket.write(part)
    this.socket.uncork()
    if (this.socket.writableLength > WRITING_BYTES) await this.#drained()
  }

  #drained(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.abort(), STUCK_MS)
      const done = (): void => {
        clearTimeout(timer)
        this.socket.off('drain', done)
        this.socket.off('close', done)
        resolve()
      }
      this.socket.on('drain', done)
      this.socket.on('close', done)
    })
  }

  #end(): void {
    if (this.#closed) return
    this.#closed = true
    this.#handlers?.closed()
  }
}
