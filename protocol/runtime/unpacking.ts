/**
 * Unpacks xz, zstd and bzip2 data in a thread of its own (unpacking-worker.ts), as Node does with gzip, so that a large file delays no
 * requests. Only a few threads run at a time. Most archives need 8 MiB of memory to be unpacked and some 128 MiB; of those, two are
 * unpacked at a time. The content is delivered one part for each turn of the event loop, and no faster than the sink takes it.
 */
import { setImmediate } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { RegistryError } from './errors.js'
import { Slots } from './slots.js'
import { SerialQueue } from './turn.js'

export type Packing = 'xz' | 'zst' | 'bz2'

/** `memory`: the bytes that the decoder has reserved. */
interface UnpackedPart {
  bytes: Uint8Array
  memory: number
}
/** What the thread says: a part of the content, how many bytes it has read, that the content is complete, or why it cannot go on. */
export type UnpackingMessage = UnpackedPart | number | 'complete' | { failure: string }
/** What the thread is told: a chunk, the end of the data, or that a part was taken. */
export type UnpackingOrder = Uint8Array | 'end' | 'taken'

/** The number of bytes that may wait for the thread, so that it need not wait for them. */
const AHEAD = 1024 * 1024
/** A decoder that reserves more bytes than this needs one of the `largeDecoders`. */
const SMALL_DECODER = 24 * 1024 * 1024

const threads = new Slots(8, Number.POSITIVE_INFINITY)
const largeDecoders = new Slots(2, Number.POSITIVE_INFINITY)

type UnpackingSink = (bytes: Uint8Array) => void | Promise<void>

/** Call `write` for each chunk in order, then `end`. Always call `close` at the end. */
export class Unpacking {
  readonly #packing: Packing
  readonly #sink: UnpackingSink
  readonly #closed = new AbortController()
  readonly #held = new Set<Slots>()
  readonly #messages = new SerialQueue()
  #worker: Worker | undefined
  #failure: unknown
  #isComplete = false
  #unread = 0
  /** To be called after each message. */
  #look = () => {}

  /** The bytes that `sink` receives stay valid. */
  constructor(packing: Packing, sink: UnpackingSink) {
    this.#packing = packing
    this.#sink = sink
  }

  /** Resolves when there is room for the next chunk. Throws `invalid`, and whatever `sink` throws, for this chunk or an earlier one. */
  async write(chunk: Uint8Array): Promise<void> {
    this.#unread += chunk.length
    // A copy, since the message would contain all memory that the chunk is a part of.
    await this.#order(new Uint8Array(chunk), () => this.#unread <= AHEAD)
  }

  async end(): Promise<void> {
    await this.#order('end', () => this.#isComplete)
  }

  close(): void {
    this.#closed.abort()
    this.#fail(this.#closed.signal.reason)
    void this.#worker?.terminate()
    for (const slots of this.#held) slots.leave()
    this.#held.clear()
  }

  async #order(order: UnpackingOrder, isEnough: () => boolean): Promise<void> {
    this.#worker ??= await this.#start()
    this.#worker.postMessage(order)
    await new Promise<void>((resolve) => {
      this.#look = () => {
        if (this.#failure !== undefined || isEnough()) resolve()
      }
      this.#look()
    })
    if (this.#failure !== undefined) throw this.#failure
  }

  async #start(): Promise<Worker> {
    await this.#hold(threads)
    const worker = new Worker(new URL('./unpacking-worker.js', import.meta.url), { workerData: this.#packing })
    worker.on('message', (message: UnpackingMessage) => {
      this.#messages.run(() => this.#hear(message, worker)).catch((error: unknown) => this.#fail(error))
    })
    worker.on('error', (error) => this.#fail(error))
    return worker
  }

  async #hold(slots: Slots): Promise<void> {
    if (this.#held.has(slots)) return
    await slots.enter(this.#closed.signal)
    if (this.#closed.signal.aborted) slots.leave()
    this.#closed.signal.throwIfAborted()
    this.#held.add(slots)
  }

  async #hear(message: UnpackingMessage, worker: Worker): Promise<void> {
    if (this.#failure !== undefined) return
    if (typeof message === 'number') this.#unread -= message
    else if (message === 'complete') this.#isComplete = true
    else if ('failure' in message) throw this.#broken(message.failure)
    else {
      // Reserved memory costs nothing until content fills it, and the thread stops while its parts are not taken.
      if (message.memory > SMALL_DECODER) await this.#hold(largeDecoders)
      await this.#sink(message.bytes)
      // Node delivers up to a thousand messages of a thread before it serves anybody else.
      await setImmediate()
      worker.postMessage('taken' satisfies UnpackingOrder)
    }
    this.#look()
  }

  #fail(error: unknown): void {
    this.#failure ??= error
    this.#look()
  }

  #broken(cause: string): RegistryError {
    const what = `The archive is not whole ${{ xz: 'xz', zst: 'zstd', bz2: 'bzip2' }[this.#packing]} data`
    return new RegistryError('invalid', what, { code: 'invalid_archive', cause })
  }
}
