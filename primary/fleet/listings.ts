/**
 * Answers a node's question about a package of a remote repository. The reply is a line of JSON. If the node says which listing it `holds`
 * (empty: none) and the current one differs, the line is followed by that listing, packed (wire/packed-listing.ts).
 */

import { LRUCache } from 'lru-cache'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { packListing } from '../../protocol/contract/wire/packed-listing.js'
import type { Reply } from '../../protocol/http/reply.js'
import { Slots } from '../../protocol/runtime/slots.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { PermittedBlob } from './patches.js'

export interface FleetListingsParts {
  metadata: Pick<Metadata, 'listing'>
  blobs: Pick<Blobs, 'open'>
  /** Called with the number of bytes of each listing that is sent. */
  onBlobBytes: (bytes: number) => void
}

/** Other offices will ask for the same listings. */
const KEPT_BYTES = 16 * 1024 * 1024
/** A smaller listing is packed without waiting for a turn, and is not worth keeping. */
const SMALL_BYTES = 256 * 1024
/** No listing is larger. */
const LARGEST_BASE = 256 * 1024 * 1024
const [AT_ONCE, MOST_WAITING] = [2, 256]
const { signal: NEVER } = new AbortController()

export class FleetListings {
  readonly #parts: FleetListingsParts
  readonly #packed = new LRUCache<string, Buffer>({ maxSize: KEPT_BYTES, sizeCalculation: ({ length }) => length })
  readonly #packing = new Map<string, Promise<Buffer>>()
  readonly #slots = new Slots(AT_ONCE, MOST_WAITING)

  constructor(parts: FleetListingsParts) {
    this.#parts = parts
  }

  /** Adds the listing to `answer`. The caller has checked that the node may see the scope. */
  async enclose(answer: object, query: URLSearchParams, permitted: PermittedBlob): Promise<Reply> {
    const [scope, holds] = [query.get('scope') ?? '', query.get('holds')]
    const isWanted = holds !== null && !query.has('reference')
    const { blob } = (isWanted && (await this.#parts.metadata.listing(scope, query.get('package') ?? ''))) || {}
    const told = { ...answer, listing: blob?.digest }
    if (!blob || blob.digest === holds) return reply(told)
    // The node fetches a listing that is not enclosed like any other blob.
    return this.#reply(told, blob, query, permitted).catch(() => reply(told))
  }

  async #reply(answer: object, blob: StoredBlob, query: URLSearchParams, permitted: PermittedBlob): Promise<Reply> {
    const [scope, holds] = [query.get('scope') ?? '', query.get('holds')]
    const held = holds ? await permitted(holds as Digest, scope).catch(() => undefined) : undefined
    const base = held && held.size <= LARGEST_BASE ? held : undefined
    // Garbage collection may have taken the base.
    const difference = base && (await this.#pack(scope, blob, base).catch(() => undefined))
    const packed = difference ?? (await this.#pack(scope, blob, undefined))
    this.#parts.onBlobBytes(packed.length)
    return reply({ ...answer, isDifference: difference !== undefined }, packed)
  }

  async #pack(scope: string, blob: StoredBlob, base: StoredBlob | undefined): Promise<Buffer> {
    const { blobs } = this.#parts
    const pack = async () => packListing(await blobs.open(blob, scope), base && (await blobs.open(base, scope)))
    if (blob.size <= SMALL_BYTES && (base?.size ?? 0) <= SMALL_BYTES) return pack()
    const key = `${blob.digest} ${base?.digest}`
    const known = this.#packed.get(key) ?? this.#packing.get(key)
    if (known) return known
    const packing = this.#slots.enter(NEVER).then(() => pack().finally(() => this.#slots.leave()))
    this.#packing.set(key, packing)
    try {
      const packed = await packing
      this.#packed.set(key, packed)
      return packed
    } finally {
      this.#packing.delete(key)
    }
  }
}

function reply(answer: object, packed: Uint8Array = new Uint8Array()): Reply {
  const body = Buffer.concat([Buffer.from(`${JSON.stringify(answer)}\n`), packed])
  return { status: 200, headers: { 'content-type': 'application/octet-stream' }, body }
}
