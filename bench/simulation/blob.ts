/** A blob, and the store of a simulated node. All nodes share the same memory for its pieces. */

import { geometryOf, spanOf } from '../../node/mesh/fetching/pieces.js'
import type { IncomingBlob, Store } from '../../node/mesh/fetching/store.js'
import { LEAF_BYTES, MerkleTree } from '../../protocol/contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { hashBody } from '../../protocol/stores/blobs/hashing.js'
import { type BlobPiece, verifyPiece } from '../../protocol/stores/blobs/piece.js'
import type { Random } from './random.js'

export const SCOPE = 'simulated'

export interface Blob {
  bytes: Buffer
  stored: StoredBlob
  tree: MerkleTree
  /** The proof of each piece, by its first leaf. */
  proofs: Map<number, Uint8Array>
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
  const tree = new MerkleTree(leaves)
  const geometry = geometryOf(size)
  const spans = Array.from({ length: geometry.pieces }, (_, at) => spanOf(geometry, at))
  return { bytes, stored, tree, proofs: new Map(spans.map(({ first, count }) => [first, tree.proof(first, count)])) }
}

export function blobOf(blobs: readonly Blob[], digest: Digest): Blob {
  return blobs.find(({ stored }) => stored.digest === digest) ?? missing()
}

/** Caches successful verifications, which is safe because the memory never changes. */
export function cachingVerifier(): typeof verifyPiece {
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

/** The written pieces of one blob at one node. They refer to the blob's own memory, after their bytes were compared with it. */
class WrittenPieces {
  readonly #blob: Blob
  readonly #pieceBytes: number
  readonly #pieces = new Map<number, Uint8Array>()

  constructor(blob: Blob) {
    this.#blob = blob
    this.#pieceBytes = geometryOf(blob.stored.size).pieceBytes
  }

  write(first: number, bytes: Uint8Array): void {
    const start = first * LEAF_BYTES
    assertPartOf(this.#blob, start, bytes)
    this.#pieces.set(first, this.#blob.bytes.subarray(start, start + bytes.length))
  }

  /** Stops at the end of the piece. */
  read(start: number, end: number): Uint8Array | undefined {
    const from = start - (start % this.#pieceBytes)
    return this.#pieces.get(from / LEAF_BYTES)?.subarray(start - from, end - from)
  }

  piece(first: number): BlobPiece | undefined {
    const bytes = this.#pieces.get(first)
    return bytes && { bytes, proof: this.#blob.proofs.get(first) ?? missing() }
  }
}

export function assertPartOf({ bytes }: Blob, start: number, part: Uint8Array): void {
  if (part.buffer === bytes.buffer && part.byteOffset === bytes.byteOffset + start) return
  if (!bytes.subarray(start, start + part.length).equals(part)) throw new Error('a wrong byte was seen')
}

export class MemoryStore implements Store {
  readonly #blobs: readonly Blob[]
  readonly #complete = new Map<Digest, WrittenPieces>()
  readonly disk = {
    piece: async ({ digest }: StoredBlob, first: number) => this.#complete.get(digest)?.piece(first) ?? missing(),
  }

  constructor(blobs: readonly Blob[]) {
    this.#blobs = blobs
  }

  repairWith(): void {
    // Simulated disks are never damaged.
  }

  has(digest: Digest): boolean {
    return this.#complete.has(digest)
  }

  async open({ digest, size }: StoredBlob): Promise<Bytes | undefined> {
    const pieces = this.#complete.get(digest)
    if (!pieces) return undefined
    return {
      size,
      source: 'cache',
      read: async function* ({ start, end } = { start: 0, end: size }) {
        for (let at = start; at < end;) {
          const bytes = pieces.read(at, end) ?? missing()
          yield bytes
          at += bytes.length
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

  async partial({ digest }: StoredBlob): Promise<IncomingBlob> {
    const pieces = new WrittenPieces(blobOf(this.#blobs, digest))
    return {
      learn: () => undefined,
      write: async (first, bytes) => pieces.write(first, bytes),
      read: async (start, end) => pieces.read(start, end),
      has: (first) => pieces.piece(first) !== undefined,
      piece: async (first) => pieces.piece(first),
      complete: async () => void this.#complete.set(digest, pieces),
      close: async () => undefined,
    }
  }
}

function missing(): never {
  throw new RegistryError('missing', 'The simulated disk does not have it')
}
