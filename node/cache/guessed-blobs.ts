/**
 * The bytes of files that a client will probably ask for (protocol/ahead/). They wait in memory, and enter the cache only when a client
 * claims them. So a guess evicts nothing, is served to no peer, and is gone soon if it was wrong.
 */
import { LRUCache } from 'lru-cache'
import type { Digest, StoredBlob } from '../../protocol/records/files.js'
import type { FetchedPiece } from '../mesh/fetching/piece-fetcher.js'

const [MOST_BYTES, KEPT_MS] = [64 * 1024 * 1024, 60_000]

export class GuessedBlobs {
  readonly #waiting = new LRUCache<Digest, Promise<FetchedPiece | undefined>>({
    maxSize: MOST_BYTES,
    ttl: KEPT_MS,
    ttlAutopurge: true,
  })

  /** `fetch` returns the whole blob, verified. It is not called if the blob is waiting already. undefined: it has failed. */
  add({ digest, size }: StoredBlob, fetch: () => Promise<FetchedPiece>): Promise<FetchedPiece | undefined> {
    const waiting = this.#waiting.get(digest)
    if (waiting) return waiting
    const fetched = fetch().catch(() => void this.forget(digest))
    this.#waiting.set(digest, fetched, { size })
    return fetched
  }

  /** undefined, also as the result of the promise: the blob must be fetched in the usual way. */
  get(digest: Digest): Promise<FetchedPiece | undefined> | undefined {
    return this.#waiting.get(digest)
  }

  forget(digest: Digest): void {
    this.#waiting.delete(digest)
  }
}
