/**
 * The primary's end of one tunnel: it writes the bodies of requests to a socket in their order, and makes replies of what the socket brings.
 * It keeps no bytes of its own, so a side that does not read holds up the other.
 */
import type { Socket } from 'node:net'
import { RegistryError } from '../../runtime/errors.js'
import { Pulse } from '../../runtime/pulse.js'
import { FIRST_REPLY_MS, MAX_PIECE_BYTES, REPLY_MS } from './wire.js'

/** A tunnel ends when nobody has asked for its bytes for this long. On a thin line, proxies take a while to deliver what they have. */
export const ABANDONED_MS = 120_000
/** A reply to `poll` collects bytes for this long after the first one. */
const COLLECT_MS = 10

export class Passage {
  readonly #socket: Socket
  readonly #writable = new Pulse()
  readonly #readable = new Pulse()
  readonly #abandoned: NodeJS.Timeout
  #writtenBytes = 0
  #readBytes = 0
  /** The one reply that gets the socket's bytes. */
  #reply = { untilMs: 0, isFirst: false }

  constructor(socket: Socket) {
    this.#socket = socket
    this.#abandoned = setTimeout(() => this.close(), ABANDONED_MS).unref()
    socket.on('drain', () => this.#writable.beat()).on('readable', () => this.#readable.beat())
    // The socket closes after an error.
    socket.on('error', () => undefined)
    socket.once('close', () => {
      clearTimeout(this.#abandoned)
      this.#writable.beat()
      this.#readable.beat()
    })
  }

  get writtenBytes(): number {
    return this.#writtenBytes
  }

  get readBytes(): number {
    return this.#readBytes
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Waits for the pieces before this one, and skips bytes that have come already. false: the piece was not taken in time. */
  async write(offset: number, body: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<boolean> {
    if (this.#reply.isFirst) Object.assign(this.#reply, { untilMs: after(REPLY_MS), isFirst: false })
    if (!(await this.#until(() => offset <= this.#writtenBytes, signal))) return false
    let at = offset
    for await (const chunk of body) {
      if (at + chunk.length - offset > MAX_PIECE_BYTES)
        throw new RegistryError('too_large', `A request of a tunnel carries at most ${MAX_PIECE_BYTES} bytes`)
      if (!(await this.#until(() => !this.#socket.writableNeedDrain, signal))) return false
      const fresh = chunk.subarray(this.#writtenBytes - at)
      at += chunk.length
      this.#writtenBytes += fresh.length
      if (fresh.length > 0) this.#socket.write(fresh)
    }
    this.#writable.beat()
    return true
  }

  /** The body of a reply. The tunnel closes if the reply breaks off, since nobody knows which of its bytes have arrived. */
  async *read(verb: 'open' | 'receive' | 'poll', signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const reply = { untilMs: after(REPLY_MS), isFirst: verb === 'open' }
    this.#reply = reply
    let isComplete = false
    try {
      while (this.#reply === reply && !this.#socket.destroyed && !signal.aborted && after(0) < reply.untilMs) {
        this.#abandoned.refresh()
        const chunk: Buffer | null = this.#socket.read()
        if (chunk === null) await this.#readable.next({ signal, timeoutMs: reply.untilMs - after(0) })
        else {
          if (verb === 'poll' || reply.isFirst)
            reply.untilMs = Math.min(reply.untilMs, after(reply.isFirst ? FIRST_REPLY_MS : COLLECT_MS))
          this.#readBytes += chunk.length
          yield chunk
        }
      }
      isComplete = !signal.aborted
    } finally {
      if (!isComplete && this.#reply === reply) this.close()
    }
  }

  async #until(isReady: () => boolean, signal: AbortSignal): Promise<boolean> {
    const untilMs = after(REPLY_MS)
    while (!this.#socket.destroyed && !signal.aborted && after(0) < untilMs) {
      if (isReady()) return true
      await this.#writable.next({ signal, timeoutMs: untilMs - after(0) })
    }
    return false
  }
}

function after(ms: number): number {
  return performance.now() + ms
}
