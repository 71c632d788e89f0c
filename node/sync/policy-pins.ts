/** The blobs that sync policies keep from being evicted. A review ends the pins that no file claims any more. */
import type { Digest } from '../../protocol/contract/records/files.js'

export interface PinnableCache {
  /** Pins must be counted, and may precede the blob. */
  pin(digest: Digest): void
  unpin(digest: Digest): void
  awaitsPins?: boolean
}

const MAX_PINS = 1_000_000

export class PolicyPins {
  readonly #cache: PinnableCache | undefined
  readonly #onLastPin: ((pinned: number) => void) | undefined
  readonly #pinned = new Set<Digest>()
  /** During a review: the pins that no file has claimed yet. */
  #unclaimed = new Set<Digest>()

  constructor(cache: PinnableCache | undefined, onLastPin: ((pinned: number) => void) | undefined) {
    this.#cache = cache
    this.#onLastPin = onLastPin
  }

  pin(digest: Digest): void {
    this.#unclaimed.delete(digest)
    if (this.#pinned.has(digest) || this.#pinned.size >= MAX_PINS) return
    this.#pinned.add(digest)
    this.#cache?.pin(digest)
    if (this.#pinned.size === MAX_PINS) this.#onLastPin?.(MAX_PINS)
  }

  beginReview(): void {
    this.#unclaimed = new Set(this.#pinned)
  }

  /** Call it only if all files were seen since `beginReview`. */
  endReview(): void {
    for (const digest of this.#unclaimed) if (this.#pinned.delete(digest)) this.#cache?.unpin(digest)
    this.#unclaimed = new Set()
  }

  /** While pins are awaited, the cache evicts nothing. */
  setAwaited(isWaiting: boolean): void {
    if (this.#cache) this.#cache.awaitsPins = isWaiting
  }
}
