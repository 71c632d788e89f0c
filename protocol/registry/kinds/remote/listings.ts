/** A cache of recently used listings of all repositories: small ones completely, large ones as an index. */
import { LRUCache } from 'lru-cache'
import type { StoredBlob } from '../../../contract/records/files.js'
import { Listing, type ReadableListing } from '../../../contract/records/listing.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { collect } from '../../../runtime/chunks.js'
import { indexOfListing, type ListingIndex, StoredListing } from './stored-listing.js'

type Known = Listing | ListingIndex

/** Largest listing that is kept in memory as a whole, in bytes of text. */
const BUFFERED_BYTES = 16 * 1024 * 1024

export class ListingCache {
  readonly #known: LRUCache<string, Known>
  readonly #bufferedBytes: number
  readonly #reading = new Map<string, Promise<Known>>()

  /** `bytes`: memory for the listings, counted as text. */
  constructor(bytes: number) {
    this.#bufferedBytes = Math.min(BUFFERED_BYTES, bytes / 2)
    this.#known = new LRUCache({ maxSize: bytes, maxEntrySize: bytes })
  }

  get unusedBytes(): number {
    return this.#known.maxSize - this.#known.calculatedSize
  }

  /** Adds a listing that was just stored, so that it need not be read back. */
  know(name: string, blob: StoredBlob, text: string): void {
    if (blob.size <= this.#bufferedBytes)
      this.#known.set(keyOf(name, blob), new Listing(name, text), { size: Math.max(1, blob.size) })
  }

  /** `open` is called again whenever something is read from a listing that is too large for memory. */
  read(name: string, blob: StoredBlob, open: () => Promise<Bytes>): Promise<ReadableListing> | ReadableListing {
    const key = keyOf(name, blob)
    const known = this.#known.get(key)
    if (known) return offersOf(known, open)
    const reading = this.#reading.get(key) ?? this.#read(key, name, blob, open).finally(() => this.#reading.delete(key))
    this.#reading.set(key, reading)
    return reading.then((read) => offersOf(read, open))
  }

  async #read(key: string, name: string, { size }: StoredBlob, open: () => Promise<Bytes>): Promise<Known> {
    const bytes = await open()
    if (size > this.#bufferedBytes) {
      const index = await indexOfListing(name, bytes)
      this.#known.set(key, index, { size: index.bytes })
      return index
    }
    const listing = await Listing.read(name, (await collect(bytes.read(), size)).toString('utf8'))
    this.#known.set(key, listing, { size: Math.max(1, size) })
    return listing
  }
}

function offersOf(known: Known, open: () => Promise<Bytes>): ReadableListing {
  return known instanceof Listing ? known : new StoredListing(known, open)
}

function keyOf(name: string, { digest }: StoredBlob): string {
  return `${name}\0${digest}`
}
