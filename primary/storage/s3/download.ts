/**
 * A large blob on its way from the bucket into the cache. Readers get what they ask for: each window of the blob is fetched once, when
 * somebody needs it, and verified as it is written. The blob enters the cache when it is complete.
 */

import { HASH_BYTES, LEAF_BYTES, leafCount } from '../../../protocol/contract/log/merkle.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { PartialBlob } from '../../../protocol/stores/disk/partial.js'

export interface DownloadParts {
  stored: StoredBlob
  partial: PartialBlob
  leaves: Uint8Array
  /** Calls `use` with verified bytes from `start` on. */
  fetch: (start: number, length: number, use: (bytes: Uint8Array) => Promise<void>) => Promise<void>
  /** Called once: when the blob is complete, or when nobody has read it for a while. */
  onEnd: (isComplete: boolean) => void
}

const WINDOW_LEAVES = 64
const WINDOW_BYTES = WINDOW_LEAVES * LEAF_BYTES
const CHUNK_BYTES = 512 * 1024
/** Windows that are fetched before a reader comes to them. */
const AHEAD = 3
/** How long an incomplete blob waits for further readers. */
const LINGER_MS = 60_000

export class Download {
  readonly #parts: DownloadParts
  readonly #windows = new Map<number, Promise<void>>()
  #readers = 0
  #timer: NodeJS.Timeout | undefined
  #isComplete = false
  #closing: Promise<void> | undefined

  constructor(parts: DownloadParts) {
    this.#parts = parts
    parts.partial.learn(parts.leaves)
    this.#linger()
  }

  /** False: read the blob from the cache, or begin another download. */
  get isOpen(): boolean {
    return this.#closing === undefined
  }

  async *read(start: number, end: number, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    this.#readers++
    clearTimeout(this.#timer)
    try {
      for (let at = start; at < end;) {
        signal?.throwIfAborted()
        const window = Math.floor(at / WINDOW_BYTES)
        for (let next = window + 1; next <= window + AHEAD && next * WINDOW_BYTES < end; next++)
          this.#fetched(next).catch(() => undefined)
        await this.#fetched(window)
        const stop = Math.min(end, (window + 1) * WINDOW_BYTES, at + CHUNK_BYTES)
        const bytes = await this.#parts.partial.read(at, stop)
        if (!bytes) throw new RegistryError('unavailable', 'A part of a blob was lost on its way', { retryAfter: 1 })
        yield bytes
        at = stop
      }
    } finally {
      this.#readers--
      this.#linger()
    }
  }

  /** Readers in progress fail with `unavailable`. */
  close(): Promise<void> {
    clearTimeout(this.#timer)
    if (!this.#closing) {
      this.#closing = Promise.allSettled(this.#windows.values()).then(() => this.#parts.partial.close())
      if (!this.#isComplete) this.#parts.onEnd(false)
    }
    return this.#closing
  }

  #linger(): void {
    if (this.#readers > 0) return
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => void this.close(), this.#isComplete ? 0 : LINGER_MS).unref()
  }

  /** Resolves when the window is here. A window that failed is fetched again for the next reader. */
  #fetched(window: number): Promise<void> {
    const known = this.#windows.get(window)
    if (known) return known
    const fetching = this.#fetch(window)
    this.#windows.set(window, fetching)
    fetching.catch(() => this.#windows.delete(window))
    return fetching
  }

  async #fetch(window: number): Promise<void> {
    const { stored, partial, leaves, fetch } = this.#parts
    const first = window * WINDOW_LEAVES
    const count = Math.min(WINDOW_LEAVES, leafCount(stored.size) - first)
    const start = window * WINDOW_BYTES
    await fetch(start, Math.min(WINDOW_BYTES, stored.size - start), (bytes) =>
      partial.write(first, bytes, leaves.subarray(first * HASH_BYTES, (first + count) * HASH_BYTES)),
    )
    if (partial.missing > 0 || this.#isComplete) return
    this.#isComplete = true
    try {
      await partial.complete()
      this.#parts.onEnd(true)
      this.#linger()
    } catch (error) {
      this.#parts.onEnd(false)
      throw error
    }
  }
}
