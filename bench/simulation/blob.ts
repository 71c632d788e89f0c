/** A blob, and the store of a simulated node. All nodes share the same memory for its pieces. */

import type { IncomingBlob, Store } from '../../node/cache/store.js'
import { geometryOf } from '../../node/mesh/fetching/pieces.js'
import { hashBody } from '../../protocol/blobs/hashing.js'
import { type BlobPiece, verifyPiece } from '../../protocol/blobs/piece.js'
import type { Bytes } from '../../protocol/blobs/store.js'
import { RegistryError } from '../../protocol/errors.js'
import { LEAF_BYTES, MerkleTree } from '../../protocol/log/merkle.js'
import type { Digest, StoredBlob } from '../../protocol/records/files.js'
import type { Random } from './random.js'

export const SCOPE = 'simulated'

export interface Blob {
  bytes: Buffer
  stored: StoredBlob
  tree: MerkleTree
  /** Caches successful verifications, which is safe because the memory never changes. */
  verify: typeof verifyPiece
}

export async function newBlob(size: number, random: Random): Promise<Blob> {
  const bytes = Buffer.alloc(size)
  // It is sufficient that all leaves differ.
  for (let at = 0; at < size; at += LEAF_BYTES / 2) bytes.writeUInt32LE(Math.floor(random() * 2 ** 32), at)
  const { stored, leaves } = await hashBody(
    (async function* () {
      yield bytes
    })(),
    { limit: size },
  )
  return { bytes, stored, tree: new MerkleTree(leaves), verify: remembering() }
}

function remembering(): typeof verifyPiece {
  const right = new WeakMap<ArrayBufferLike, Map<string, Uint8Array>>()
  return (stored, firstLeaf, piece) => {
    const { buffer, byteOffset, length } = piece.bytes
    const place = `${firstLeaf} ${byteOffset} ${length}`
    const known = right.get(buffer)?.get(place)
    if (known) return known
    const leaves = verifyPiece(stored, firstLeaf, piece)
    if (!leaves) return undefined
    const places = right.get(buffer) ?? new Map<string, Uint8Array>()
    right.set(buffer, places.set(place, leaves))
    return leaves
  }
}

/** Written pieces by their first leaf. */
type Pieces = Map<number, Uint8Array>

export class MemoryStore implements Store {
  readonly #blob: Blob
  readonly #pieceBytes: number
  #pieces: Pieces | undefined
  readonly disk = {
    piece: async (_: StoredBlob, first: number, count: number) => this.#piece(this.#pieces, first, count) ?? missing(),
  }

  constructor(blob: Blob) {
    this.#blob = blob
    this.#pieceBytes = geometryOf(blob.stored.size).pieceBytes
  }

  repairWith(): void {
    // Simulated disks are never damaged.
  }

  has(digest: Digest): boolean {
    return this.#pieces !== undefined && digest === this.#blob.stored.digest
  }

  async open(file: StoredBlob): Promise<Bytes | undefined> {
    const pieces = this.#pieces
    if (!pieces || !this.has(file.digest)) return undefined
    const read = this.#read
    const size = file.size
    const pieceBytes = this.#pieceBytes
    return {
      size,
      source: 'cache',
      read: async function* ({ start, end } = { start: 0, end: size }) {
        for (let at = start; at < end; ) {
          const stop = Math.min(end, (Math.floor(at / pieceBytes) + 1) * pieceBytes)
          yield read(pieces, at, stop) ?? missing()
          at = stop
        }
      },
    }
  }

  reserve(size: number): ReturnType<Store['reserve']> {
    return { size, keep: () => undefined, release: () => undefined }
  }

  async take(): Promise<void> {
    throw new RegistryError('unsupported', 'Simulated disks take no files of upstreams')
  }

  async keep(): Promise<void> {
    // Small blobs are not simulated.
  }

  async partial(): Promise<IncomingBlob> {
    const pieces: Pieces = new Map()
    return {
      learn: () => undefined,
      write: async (first, bytes) => {
        pieces.set(first, bytes)
      },
      read: async (start, end) => this.#read(pieces, start, end),
      has: (first) => pieces.has(first),
      piece: async (first, count = 1) => this.#piece(pieces, first, count),
      complete: async () => {
        this.#pieces = pieces
      },
      close: async () => undefined,
    }
  }

  #read = (pieces: Pieces, start: number, end: number): Uint8Array | undefined => {
    const from = Math.floor(start / this.#pieceBytes) * this.#pieceBytes
    return pieces.get(from / LEAF_BYTES)?.subarray(start - from, end - from)
  }

  #piece(pieces: Pieces | undefined, first: number, count: number): BlobPiece | undefined {
    const bytes = pieces?.get(first)
    return bytes && { bytes, proof: this.#blob.tree.proof(first, count) }
  }
}

function missing(): never {
  throw new RegistryError('missing', 'The simulated disk does not have it')
}
