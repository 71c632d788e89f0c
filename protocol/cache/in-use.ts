/** Counts references to blobs: those that are pinned or being read are not evicted. */
import type { Bytes } from '../blobs/store.js'
import type { Digest } from '../records/files.js'

export class InUse {
  readonly #counts = new Map<Digest, number>()

  has(digest: Digest): boolean {
    return this.#counts.has(digest)
  }

  digests(): Iterable<Digest> {
    return this.#counts.keys()
  }

  hold(digest: Digest): void {
    this.#counts.set(digest, (this.#counts.get(digest) ?? 0) + 1)
  }

  release(digest: Digest): void {
    const count = (this.#counts.get(digest) ?? 0) - 1
    if (count > 0) this.#counts.set(digest, count)
    else this.#counts.delete(digest)
  }

  async during<T>(digest: Digest, work: () => Promise<T>): Promise<T> {
    this.hold(digest)
    try {
      return await work()
    } finally {
      this.release(digest)
    }
  }

  /** Wraps bytes so that they count as in use while they are read. */
  guarded(digest: Digest, bytes: Bytes): Bytes {
    const hold = () => this.hold(digest)
    const release = () => this.release(digest)
    return {
      ...(bytes.whole ? { whole: bytes.whole } : {}),
      size: bytes.size,
      source: bytes.source,
      part: (start, end, into) => bytes.part?.(start, end, into),
      read: async function* (range, signal) {
        hold()
        try {
          yield* bytes.read(range, signal)
        } finally {
          release()
        }
      },
    }
  }
}
