/**
 * Small blobs on their way into the cache: readers of the same blob share one fetch, and the number in memory is limited until they are on
 * disk. Requests from peers have slots of their own. Otherwise nodes that need many blobs from one another could deadlock.
 */
import { setMaxListeners } from 'node:events'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { Slots } from '../../protocol/runtime/slots.js'
import type { FetchedPiece } from '../mesh/fetching/piece-fetcher.js'

export interface SmallBlobsParts {
  has: (digest: Digest) => boolean
  keep: (stored: StoredBlob, bytes: Uint8Array) => Promise<void>
}

interface Flight {
  fetched: Promise<FetchedPiece>
  /** Resolves when the bytes are in the cache, or could not be kept. */
  done: Promise<void>
}

const AT_ONCE = 64
const { signal: NEVER } = new AbortController()
setMaxListeners(0, NEVER)

export class SmallBlobs {
  readonly #parts: SmallBlobsParts
  readonly #flights = new Map<Digest, Flight>()
  readonly #slots = {
    client: new Slots(AT_ONCE, Number.POSITIVE_INFINITY),
    peer: new Slots(AT_ONCE, Number.POSITIVE_INFINITY),
  }

  constructor(parts: SmallBlobsParts) {
    this.#parts = parts
  }

  /** Number of blobs that are arriving. */
  get size(): number {
    return this.#flights.size
  }

  /** Returns undefined if the blob entered the cache while this call waited for a slot. */
  async get(
    stored: StoredBlob,
    of: 'client' | 'peer',
    fetch: () => Promise<FetchedPiece>,
  ): Promise<FetchedPiece | undefined> {
    const { digest } = stored
    const slots = this.#slots[of]
    const flying = this.#flights.get(digest)
    if (flying) return flying.fetched
    await slots.enter(NEVER)
    const flight = this.#flights.get(digest)
    if (flight || this.#parts.has(digest)) {
      slots.leave()
      return flight?.fetched
    }
    const fetched = fetch()
    const done = fetched
      .then(({ bytes }) => this.#parts.keep(stored, bytes))
      // If the cache cannot keep the blob, only the next reader pays, with another fetch.
      .catch(() => undefined)
      .finally(() => {
        this.#flights.delete(digest)
        slots.leave()
      })
    this.#flights.set(digest, { fetched, done })
    return fetched
  }

  async settled(digest: Digest): Promise<void> {
    await this.#flights.get(digest)?.done
  }

  async close(): Promise<void> {
    while (this.#flights.size > 0) await Promise.all([...this.#flights.values()].map(({ done }) => done))
  }
}
