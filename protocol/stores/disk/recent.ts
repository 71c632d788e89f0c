/**
 * A memory cache of small blobs that were read recently. All of them were verified against their trees. When that was too long ago
 * (trust.ts), they are read from disk again, so that damage there is found.
 */
import { LRUCache } from 'lru-cache'
import type { Digest, StoredBlob } from '../../contract/records/files.js'
import type { Bytes } from '../../runtime/bytes.js'
import { hexAt } from '../packs/record-index.js'
import type { Trust } from './trust.js'

/** Larger blobs are not cached: reading them costs less than sending them. */
const SMALL_BYTES = 256 * 1024
/** Memory that an entry takes in addition to its bytes. */
const OVERHEAD = 512
const OFFERS = 256

interface RecentBlob {
  /** The root that the bytes were verified against, and when. */
  root: string
  checkedMs: number
  bytes: Bytes
}

export class RecentBlobs {
  readonly #trust: Trust
  /** The beginnings of the digests that `offer` saw last. */
  readonly #offered = new Int32Array(OFFERS)
  readonly #blobs: LRUCache<Digest, RecentBlob> | undefined

  constructor(trust: Trust, maxBytes: number) {
    this.#trust = trust
    if (maxBytes > 0)
      this.#blobs = new LRUCache({ maxSize: maxBytes, sizeCalculation: ({ bytes }) => bytes.size + OVERHEAD })
  }

  get({ digest, root }: StoredBlob): Bytes | undefined {
    const known = this.#blobs?.get(digest)
    return known?.root === root && this.#trust.isYoung(known.checkedMs) ? known.bytes : undefined
  }

  add({ digest, root }: StoredBlob, bytes: Bytes): void {
    if (bytes.size > SMALL_BYTES) return
    this.#blobs?.set(digest, { root, checkedMs: this.#trust.checkedMs(root), bytes })
  }

  /** Adds a blob that is cheap to read again only when it is asked for twice in short order, so that a long tail does not churn the cache. */
  offer(stored: StoredBlob, bytes: Bytes): void {
    const key = hexAt(stored.digest, 0, 8)
    if (this.#offered[key & (OFFERS - 1)] === key) this.add(stored, bytes)
    else this.#offered[key & (OFFERS - 1)] = key
  }

  forget(digest: Digest): void {
    this.#blobs?.delete(digest)
  }
}
