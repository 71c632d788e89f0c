/**
 * The verified pieces of a blob that is still incomplete. A piece can be read, and sent to peers with its proof, as soon as it is verified,
 * even while it is being written to disk; `arrivals` and have-maps list only written pieces.
 */

import { HASH_BYTES, MerkleTree } from '../../../protocol/contract/log/merkle.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'
import type { BlobPiece } from '../../../protocol/stores/blobs/piece.js'
import { Bitmap } from './bitmap.js'
import { type Geometry, spanOf } from './pieces.js'
import type { IncomingBlob } from './store.js'

/** A verified piece. Its leaf hashes lead to the root by `proof`; without one, they were checked against all leaf hashes of the blob. */
export interface VerifiedPiece {
  bytes: Uint8Array
  leaves: Uint8Array
  proof: Uint8Array | undefined
  /** The buffer that holds the bytes, as long as nobody else refers to it. */
  memory?: Uint8Array | undefined
}

/** The hash tree is kept in memory for up to this many leaves, to prove pieces that are not on disk yet: 1 GiB of blob, 1 MiB of memory. */
const PROVEN_LEAVES = 16_384

export class ReceivedPieces {
  /** Written pieces, in the order in which they arrived. */
  readonly arrivals: number[] = []
  /** Beats when a piece has been verified, and again when it has been written. */
  readonly changed = new Pulse()
  readonly #partial: IncomingBlob
  readonly #geometry: Geometry
  readonly #fresh = new Map<number, VerifiedPiece>()
  readonly #written: Bitmap
  #tree: MerkleTree | undefined

  constructor(partial: IncomingBlob, geometry: Geometry) {
    this.#partial = partial
    this.#geometry = geometry
    this.#written = new Bitmap(geometry.pieces)
  }

  /** All leaf hashes of the blob. Throws `corrupt` when they do not lead to its root. */
  learn(leaves: Uint8Array): void {
    this.#partial.learn(leaves)
    if (leaves.length <= PROVEN_LEAVES * HASH_BYTES) this.#tree ??= new MerkleTree(leaves)
  }

  /** True if the piece can be read. */
  has(index: number): boolean {
    return this.#written.has(index) || this.#fresh.has(index)
  }

  /** Writes the piece. False if it is here already, because it was requested twice. */
  async keep(index: number, piece: VerifiedPiece): Promise<boolean> {
    if (this.has(index)) return false
    this.#fresh.set(index, piece)
    this.changed.beat()
    try {
      await this.#partial.write(spanOf(this.#geometry, index).first, piece.bytes, piece.leaves, piece.proof)
      this.#written.add(index)
    } finally {
      this.#fresh.delete(index)
    }
    this.arrivals.push(index)
    this.changed.beat()
    return true
  }

  /** Reads bytes [start, end), which must lie in one piece, into `into`. */
  async read(start: number, end: number, into: Uint8Array): Promise<Uint8Array | undefined> {
    const { pieceBytes } = this.#geometry
    const offset = start % pieceBytes
    const fresh = this.#fresh.get(Math.floor(start / pieceBytes))
    if (!fresh) return this.#partial.read(start, end, into)
    into.set(fresh.bytes.subarray(offset, offset + end - start))
    return into.subarray(0, end - start)
  }

  /** True if these leaves can be sent to a peer. */
  hasPiece(firstLeaf: number, count: number): boolean {
    return this.#partial.has(firstLeaf, count) || this.#proof(firstLeaf, count) !== undefined
  }

  /** Returns undefined if the piece is not here. */
  async piece(firstLeaf: number, count: number): Promise<BlobPiece | undefined> {
    const proof = this.#proof(firstLeaf, count)
    const fresh = proof && this.#fresh.get(firstLeaf / this.#geometry.pieceLeaves)
    if (!fresh) return this.#partial.piece(firstLeaf, count)
    fresh.memory = undefined
    return { bytes: fresh.bytes, proof }
  }

  /** Turns the partial file into a blob, once every piece is written. */
  complete(): Promise<void> {
    return this.#partial.complete()
  }

  async close(): Promise<void> {
    await this.#partial.close()
  }

  /** The proof of a piece that is verified but not written yet, if there is one. */
  #proof(firstLeaf: number, count: number): Uint8Array | undefined {
    const index = firstLeaf / this.#geometry.pieceLeaves
    const fresh = this.#fresh.get(index)
    if (!fresh || spanOf(this.#geometry, index).count !== count) return undefined
    return fresh.proof ?? this.#tree?.proof(firstLeaf, count)
  }
}
