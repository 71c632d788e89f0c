/**
 * The client side of a peer stream: many concurrent requests, each an AsyncIterable of the response's parts. Credit limits how much of a
 * response is buffered here, so a slow consumer delays only its own request.
 */

import { MAX_REQUESTS, type PeerFrame, REQUEST_CREDIT } from '../../../protocol/contract/wire/peer.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'
import type { FrameStream, OpenFrames } from './frames.js'

export interface PeerRequestOptions {
  signal: AbortSignal
  /** Maximum size of the whole response in bytes; a longer one throws `too_large`. */
  limit: number
  /** Longest time without a part from the peer while this side waits for one. */
  idleMs?: number
  /** Returns the buffer into which all parts after the first are written one after another, as far as they fit. Called when they arrive. */
  memory?: () => Uint8Array
  /** Use the bulk channel if there is one (channels.ts). */
  bulk?: boolean
  /** The request changes nothing at the peer, so it may be sent again if the bulk channel closes. */
  isRepeatable?: boolean
}

const IDLE_MS = 30_000
/** Credit is returned in batches of this size, not frame by frame. */
const LOT_BYTES = 262_144
const NOTHING = new Uint8Array(0)

export class RequestClient {
  readonly #stream: FrameStream
  readonly #answers = new Map<number, Answer>()
  #id = 0
  #owed = 0

  constructor(open: OpenFrames, events: { malformed: () => void; closed: () => void }) {
    this.#stream = open({
      frame: (frame) => this.#receive(frame),
      memory: (id, bytes) => this.#answers.get(id)?.memory(bytes),
      malformed: events.malformed,
      closed: () => {
        for (const answer of this.#answers.values())
          answer.fail(new RegistryError('unavailable', 'The peer went away', { code: 'peer_gone' }))
        this.#answers.clear()
        events.closed()
      },
    })
  }

  get closed(): boolean {
    return this.#stream.closed
  }

  abort(): void {
    this.#stream.abort()
  }

  async *ask(
    name: string,
    payload: Uint8Array,
    options: PeerRequestOptions,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    options.signal.throwIfAborted()
    if (this.#answers.size >= MAX_REQUESTS)
      throw new RegistryError('throttled', 'Too many requests to this peer are under way', { retryAfter: 1 })
    const id = this.#nextId()
    const answer = new Answer(options.limit, options.memory ?? (() => NOTHING))
    this.#answers.set(id, answer)
    try {
      await this.#stream.send({
        type: 'ask',
        id,
        name,
        payload: Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength),
      })
      for (;;) {
        const part = await answer.take(options.signal, options.idleMs ?? IDLE_MS)
        if (!part) return
        yield part
        const bytes = answer.credit(part.length)
        if (bytes > 0) this.#stream.post({ type: 'credit', id, bytes })
      }
    } finally {
      this.#answers.delete(id)
      if (!answer.ended) this.#stream.post({ type: 'cancel', id })
    }
  }

  #nextId(): number {
    do this.#id = (this.#id % 0xffff_ffff) + 1
    while (this.#answers.has(this.#id))
    return this.#id
  }

  #receive(frame: PeerFrame): void {
    const answer = this.#answers.get(frame.id)
    if (frame.type === 'part') {
      this.#owe(frame.payload.length)
      answer?.push(frame.payload)
    } else if (frame.type === 'end') answer?.end()
    else if (frame.type === 'refuse') answer?.fail(frame.error)
    else throw new RegistryError('invalid', 'A peer answered with a question', { code: 'malformed_frame' })
  }

  #owe(bytes: number): void {
    this.#owed += bytes
    if (this.#owed < LOT_BYTES) return
    this.#stream.post({ type: 'credit', id: 0, bytes: this.#owed })
    this.#owed = 0
  }
}

/** Parts that have arrived and not been consumed yet. */
class Answer {
  readonly #limit: number
  readonly #parts: Uint8Array[] = []
  readonly #pulse = new Pulse()
  readonly #memory: () => Uint8Array
  #joined: Uint8Array | undefined
  #placed = 0
  #received = 0
  #credited = 0
  #owed = 0
  #ended = false
  #error: RegistryError | undefined

  constructor(limit: number, memory: () => Uint8Array) {
    this.#limit = limit
    this.#memory = memory
  }

  /** Buffer for the next part. */
  memory(bytes: number): Uint8Array | undefined {
    if (this.#received === 0) return undefined
    // The buffer is allocated only when data arrives, since many requests wait for a long time.
    this.#joined ??= this.#memory()
    if (this.#placed + bytes > this.#joined.length) return undefined
    this.#placed += bytes
    return this.#joined.subarray(this.#placed - bytes, this.#placed)
  }

  /** The peer has sent its last frame for this request. */
  get ended(): boolean {
    return this.#ended
  }

  push(part: Uint8Array): void {
    this.#received += part.length
    if (this.#received - this.#credited > REQUEST_CREDIT) {
      throw new RegistryError('invalid', 'A peer sent more than it had credit for', { code: 'malformed_frame' })
    }
    if (this.#received > this.#limit) this.#error ??= tooLong()
    else this.#parts.push(part)
    this.#pulse.beat()
  }

  end(): void {
    this.#ended = true
    this.#pulse.beat()
  }

  fail(error: RegistryError): void {
    this.#error ??= error
    this.end()
  }

  /** Returns undefined at the end of the response. */
  async take(signal: AbortSignal, idleMs: number): Promise<Uint8Array | undefined> {
    for (let waited = false; ; waited = true) {
      const part = this.#parts.shift()
      if (part) return part
      if (this.#error) throw this.#error
      if (this.#ended) return undefined
      signal.throwIfAborted()
      if (waited) throw new RegistryError('unavailable', 'The peer fell silent', { code: 'peer_silent' })
      await this.#pulse.next({ signal, ...(Number.isFinite(idleMs) ? { timeoutMs: idleMs } : {}) })
    }
  }

  /** Credit to return now, or 0 while it is too little for a frame. A response that fits into the initial credit needs no more. */
  credit(bytes: number): number {
    if (this.#limit <= REQUEST_CREDIT) return 0
    this.#owed += bytes
    if (this.#owed < LOT_BYTES || this.#ended) return 0
    const lot = this.#owed
    this.#credited += lot
    this.#owed = 0
    return lot
  }
}

function tooLong(): RegistryError {
  return new RegistryError('too_large', 'A peer answered with more than was asked for', { code: 'answer_too_long' })
}
