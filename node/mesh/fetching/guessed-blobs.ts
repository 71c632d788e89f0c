/**
 * The bytes of files that a client of this node or of a neighbour will probably ask for (protocol/registry/ahead/). They wait in memory, and enter
 * the cache only when a client claims them. So a guess evicts nothing, and is gone soon if it was wrong. Guesses and claims go through a
 * blob's home like any request, so the blob crosses into a site once.
 */
import { LRUCache } from 'lru-cache'
import { inclusionProof, LEAF_BYTES } from '../../../protocol/contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import { LARGEST_GUESS } from '../../../protocol/registry/ahead/running-build.js'
import { leavesOf } from '../../../protocol/stores/blobs/hashing.js'
import type { BlobPiece } from '../../../protocol/stores/blobs/piece.js'
import type { FetchedPiece, PieceFetcher } from './piece-fetcher.js'
import { geometryOf } from './pieces.js'

export interface GuessedBlobsParts {
  fetcherOf(stored: StoredBlob, scope: string): PieceFetcher
  /** Puts a claimed blob into the cache. */
  keep(stored: StoredBlob, fetched: FetchedPiece): Promise<void>
  /** Aborted when the node stops. */
  signal: AbortSignal
}

/** The whole blob, verified. undefined: it must be fetched in the usual way. */
type GuessOutcome = Promise<FetchedPiece | undefined>

interface WaitingBlob {
  fetcher: PieceFetcher
  fetched: GuessOutcome
  claimed?: GuessOutcome
  leaves?: Uint8Array
}

const [MOST_BYTES, KEPT_MS] = [64 * 1024 * 1024, 60_000]

export class GuessedBlobs {
  readonly #parts: GuessedBlobsParts
  readonly #waiting = new LRUCache<Digest, WaitingBlob>({ maxSize: MOST_BYTES, ttl: KEPT_MS, ttlAutopurge: true })

  constructor(parts: GuessedBlobsParts) {
    this.#parts = parts
  }

  /** Fetches the blob, unless it is waiting already or there is no room. Its time to wait begins when it has arrived. */
  async fetch(stored: StoredBlob, scope: string): GuessOutcome {
    const { digest, size } = stored
    const known = this.#waiting.get(digest)
    if (known || size > Math.min(LARGEST_GUESS, MOST_BYTES - this.#waiting.calculatedSize)) return known?.fetched
    const fetcher = this.#parts.fetcherOf(stored, scope)
    const arrived = (whole: FetchedPiece) => {
      this.#waiting.set(digest, waiting, { size })
      return whole
    }
    const failed = () => void this.#waiting.delete(digest)
    const waiting: WaitingBlob = { fetcher, fetched: this.#whole(fetcher, size).then(arrived, failed) }
    this.#waiting.set(digest, waiting, { size, ttl: 0 })
    return waiting.fetched
  }

  /** A piece for a neighbour's guess. undefined: the blob is not waiting. */
  async piece(digest: Digest, first: number, count: number): Promise<BlobPiece | undefined> {
    const waiting = this.#waiting.get(digest)
    const { bytes } = (await waiting?.fetched) ?? {}
    if (!waiting || !bytes) return undefined
    waiting.leaves ??= leavesOf(bytes)
    const proof = inclusionProof(waiting.leaves, first, count)
    return { bytes: bytes.subarray(first * LEAF_BYTES, (first + count) * LEAF_BYTES), proof }
  }

  /** Moves the blob into the cache, here and at its home. Returns undefined at once if it is not waiting. */
  claim(stored: StoredBlob): GuessOutcome | undefined {
    const waiting = this.#waiting.get(stored.digest)
    if (waiting) waiting.claimed ??= this.#keep(stored, waiting)
    return waiting?.claimed
  }

  async #keep(stored: StoredBlob, { fetcher, fetched }: WaitingBlob): GuessOutcome {
    const whole = await fetched
    if (!whole) return undefined
    if (whole.source === 'peer') fetcher.claimAtHome()
    await this.#parts.keep(stored, whole).finally(() => this.#waiting.delete(stored.digest))
    return whole
  }

  async #whole(fetcher: PieceFetcher, size: number): Promise<FetchedPiece> {
    const indexes = Array.from({ length: geometryOf(size).pieces }, (_, index) => index)
    const pieces = await Promise.all(indexes.map((index) => fetcher.piece(index, this.#parts.signal, false)))
    return { bytes: Buffer.concat(pieces.map(({ bytes }) => bytes)), source: pieces[0]?.source ?? 'primary' }
  }
}
