/**
 * A file that is arriving from an origin: it is received once and read by many clients meanwhile. The last 64 KiB are sent only after the
 * bytes have been verified and their record is committed, so no reader of the whole gets a complete but wrong file. If the bytes are wrong,
 * all readers end with the error. Readers that cannot keep up continue from the disk, and a range far ahead is passed on to the origin.
 */
import { randomUUID } from 'node:crypto'
import type { FileRecord } from '../contract/records/packages.js'
import type { ByteRange, Bytes } from '../runtime/bytes.js'
import { isInterruption } from './blobs/resumed.js'
import type { ReadWritten, WriteOptions } from './blobs/store.js'
import { rangeWithin } from './disk/disk-bytes.js'

export interface ArrivalParts {
  /** Number of bytes, if the origin announced it. */
  size: number | undefined
  /** Same as `RecordedFile.upstreamAt`, if the origin announced it. */
  upstreamAt?: string | undefined
  /** Each chunk must stay unchanged after the next one is requested. */
  body: AsyncIterable<Uint8Array>
  /** Reads the body to its end, stores and verifies it, and resolves once its record is committed. */
  take: (body: AsyncIterable<Uint8Array>, onWriting: WriteOptions['onWriting']) => Promise<FileRecord>
  open: (file: FileRecord) => Promise<Bytes>
  /** Equal only for arrivals of the same bytes at a path. Default: a random text. */
  tag?: string | undefined
  /** Fetches a range of the same bytes from the origin. undefined: that is not possible. */
  part?: ((range: ByteRange) => AsyncIterable<Uint8Array> | undefined) | undefined
  /** Whether the origin withholds the body for now, so that even a range at its newest byte would wait long. */
  isHeldUp?: () => boolean
  /** Called when the file has had no reader for a moment, and when it has one again. */
  onAwaited?: (isAwaited: boolean) => void
}

const HELD_BACK = 64 * 1024
/** Number of bytes kept in memory for readers. Those further behind read what the store has written, or else wait for the end. */
export const ARRIVAL_WINDOW = 4 * 1024 * 1024
const CHUNK = 256 * 1024
/** A range that begins within so many bytes after the newest one is not worth a request of its own. */
const WITHIN_REACH = 256 * 1024
/** A file counts as awaited for this long without a reader, which bridges the pause between a client's requests. */
const LINGER_MS = 1000

export class Arrival {
  readonly size: number | undefined
  /** '': the origin announced no date. */
  readonly upstreamAt: string
  readonly tag: string
  /** Rejects when the bytes were wrong or did not arrive. It only observes: a caller that needs the file waits for `whole`. */
  readonly done: Promise<FileRecord>
  readonly #open: ArrivalParts['open']
  readonly #part: ArrivalParts['part']
  readonly #isHeldUp: ArrivalParts['isHeldUp']
  readonly #onAwaited: ArrivalParts['onAwaited']
  readonly #begunMs = performance.now()
  readonly #chunks: Uint8Array[] = []
  /** Offsets of the first byte in `#chunks` and of the end of the last chunk. */
  #start = 0
  #received = 0
  #state: 'arriving' | 'taken' | 'failed' = 'arriving'
  #waiting: (() => void)[] = []
  #readWritten: ReadWritten | undefined
  #lastCheck: ((file: FileRecord) => Promise<void>) | undefined
  #readers = 0
  #isAwaited = true
  #linger: NodeJS.Timeout | undefined

  constructor(parts: ArrivalParts) {
    const { size, upstreamAt = '', tag = randomUUID(), body, take, open, part, isHeldUp, onAwaited } = parts
    this.#isHeldUp = isHeldUp
    this.tag = tag
    this.#part = part
    this.#onAwaited = onAwaited
    this.#lingerIfUnread()
    this.upstreamAt = upstreamAt
    this.size = size
    this.#open = open
    const onWriting = (read: ReadWritten) => {
      this.#readWritten = read
    }
    this.done = take(this.#watch(body), onWriting)
      .then(async (file) => {
        if (this.#lastCheck) await this.#lastCheck(file)
        this.#end('taken')
        return file
      })
      .catch((error: unknown) => {
        this.#end('failed')
        throw error
      })
    // Each reader gets this error; without readers it must not end the process.
    this.done.catch(() => undefined)
  }

  /** Readers get the end only if the recorded file passes a check, which must be the same for all of them. It has no effect afterwards. */
  endAfter(check: (file: FileRecord) => Promise<void>): void {
    this.#lastCheck = check
  }

  /** How much has arrived, and how long that took. */
  get progress(): { bytes: number; ms: number } {
    return { bytes: this.#received, ms: performance.now() - this.#begunMs }
  }

  /** Resolves when there are bytes to send; returns the record if the whole file has already arrived. Rejects like `done`. */
  async begun(): Promise<FileRecord | undefined> {
    while (this.#state === 'arriving' && this.#sendable === 0) await this.awaitedDuring(this.#news())
    return this.#state === 'arriving' ? undefined : this.done
  }

  /** Waits for `done` as a reader. */
  whole(): Promise<FileRecord> {
    return this.awaitedDuring(this.done)
  }

  /** Counts as a reader until the promise settles. */
  awaitedDuring<Result>(waiting: Promise<Result>): Promise<Result> {
    return waiting.finally(this.#join())
  }

  /** Streams the bytes as they arrive. */
  async *read(range?: ByteRange, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const leave = this.#join()
    try {
      yield* this.#read(range, signal)
    } finally {
      leave()
    }
  }

  /** Like `read`, but a range that would have to wait comes from the origin, unverified even if it includes the file's end. */
  async *readAhead(range?: ByteRange, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    if (!range || !this.#isOutOfReach(range)) return yield* this.read(range, signal)
    let { start, end } = range
    try {
      for await (const chunk of this.#part?.(range) ?? []) {
        signal?.throwIfAborted()
        if (this.#state === 'failed') await this.done.catch(ignoreInterruption)
        yield chunk
        start += chunk.length
        const isOvertaken = this.#state !== 'failed' && start >= this.#start && start < this.#sendable
        if (isOvertaken && start < end && !this.#isOutOfReach({ start, end })) break
      }
    } catch {
      // The download brings the rest, or the error.
    }
    yield* this.read({ start, end }, signal)
  }

  #isOutOfReach({ start, end }: ByteRange): boolean {
    if (this.#state !== 'arriving') return false
    const isGone = start < this.#start && !this.#readWritten && end <= this.#sendable
    const isLate = end > this.#received && end !== this.size && this.#isHeldUp?.() === true
    return isGone || isLate || start > this.#received + WITHIN_REACH
  }

  /** Adds a reader, and returns the function that removes it. */
  #join(): () => void {
    this.#readers++
    clearTimeout(this.#linger)
    this.#setAwaited(true)
    return () => {
      this.#readers--
      this.#lingerIfUnread()
    }
  }

  #lingerIfUnread(): void {
    if (this.#readers > 0 || this.#state !== 'arriving' || !this.#onAwaited) return
    this.#linger = setTimeout(() => this.#setAwaited(false), LINGER_MS).unref()
  }

  #setAwaited(isAwaited: boolean): void {
    if (isAwaited === this.#isAwaited || this.#state !== 'arriving') return
    this.#isAwaited = isAwaited
    this.#onAwaited?.(isAwaited)
  }

  async *#read(range?: ByteRange, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    let { start: at, end } = range ?? { start: 0, end: this.size ?? Number.POSITIVE_INFINITY }
    let buffer: Uint8Array | undefined
    while (at < end) {
      signal?.throwIfAborted()
      if (this.#state === 'failed') await this.done
      if (at < this.#start && this.#state === 'arriving' && this.#readWritten) {
        buffer ??= Buffer.allocUnsafeSlow(CHUNK)
        const length = await this.#readWritten(
          buffer.subarray(0, Math.max(0, Math.min(end, this.#start, this.#sendable) - at)),
          at,
        )
        if (length > 0) {
          at += length
          yield buffer.subarray(0, length)
          continue
        }
      }
      if (at < this.#start || this.#state === 'taken') {
        const file = await this.done
        end = Math.min(end, file.size)
        if (at < this.#start) {
          yield* (await this.#open(file)).read(rangeWithin(file.size, { start: at, end }), signal)
          return
        }
        if (at >= end) return
      }
      const chunk = this.#chunkAt(at, end)
      if (chunk) {
        at += chunk.length
        yield chunk
      } else await this.#news(signal)
    }
  }

  get #sendable(): number {
    if (this.#state === 'taken') return this.#received
    return Math.max(0, Math.min(this.#received, (this.size ?? this.#received) - HELD_BACK))
  }

  #chunkAt(at: number, end: number): Uint8Array | undefined {
    const most = Math.min(this.#sendable, end)
    let start = this.#start
    for (const chunk of this.#chunks) {
      if (at < start + chunk.length)
        return at < most
          ? chunk.subarray(at - start, Math.min(chunk.length, most - start, at - start + CHUNK))
          : undefined
      start += chunk.length
    }
    return undefined
  }

  async *#watch(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of body) {
      if (chunk.length === 0) continue
      this.#chunks.push(chunk)
      this.#received += chunk.length
      while (this.#received - this.#start > ARRIVAL_WINDOW && this.#chunks.length > 1)
        this.#start += this.#chunks.shift()?.length ?? 0
      this.#wake()
      yield chunk
    }
  }

  #end(state: 'taken' | 'failed'): void {
    this.#state = state
    clearTimeout(this.#linger)
    this.#wake()
  }

  #wake(): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const go of waiting) go()
  }

  #news(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason)
      const stop = () => reject(signal?.reason)
      signal?.addEventListener('abort', stop, { once: true })
      this.#waiting.push(() => {
        signal?.removeEventListener('abort', stop)
        resolve()
      })
    })
  }
}

function ignoreInterruption(error: unknown): void {
  if (!isInterruption(error)) throw error
}
