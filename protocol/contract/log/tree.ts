/**
 * Computes roots and proofs for any length of the log. Only the roots of complete tiles (256 leaves) are kept in memory, 32 bytes each;
 * the leaves of a tile are read when one of its entries is proved. For a million entries, this takes 128 KiB, and a proof has 20 hashes.
 */
import { LRUCache } from 'lru-cache'
import { consistencyProof } from './consistency.js'
import { countOf, HASH_BYTES, MerkleTree, pieceLevel, rootOf } from './merkle.js'

/** Returns the packed leaf hashes of entries [start, end), counted from 0. */
export type ReadLeaves = (start: number, end: number) => Promise<Uint8Array>

/** Returns the packed roots of the tiles [start, end), or of the first of them, as far as they are stored. */
export type ReadTileRoots = (start: number, end: number) => Promise<Uint8Array>

/** Number of leaves in a tile. */
export const TILE = 256
/** Number of tiles kept in memory, 16 KiB each. */
const TILES = 16
/** Number of tiles whose leaves are read at a time. */
export const TILES_AT_ONCE = 32

export class LogTree {
  readonly #read: ReadLeaves
  readonly #readRoots: ReadTileRoots | undefined
  /** Packed roots of the complete tiles, as far as they have been needed. */
  #roots: Uint8Array = new Uint8Array(0)
  #growing: Promise<void> = Promise.resolve()
  #upper: { length: number; tree: MerkleTree } | undefined
  readonly #tiles = new LRUCache<string, Promise<MerkleTree>>({ max: TILES })

  /** Without `readRoots`, the first proof reads the whole log. */
  constructor(read: ReadLeaves, readRoots?: ReadTileRoots) {
    this.#read = read
    this.#readRoots = readRoots
  }

  /** The sibling hashes, lowest first, between the entry `number` (counted from 1) and the root of a log with `length` entries. */
  proof(number: number, length: number): Promise<Uint8Array> {
    return this.pieceProof(number - 1, 1, length)
  }

  /** The same for a piece of entries (merkle.ts, `rootFromPiece`), counted from 0. Throws `invalid` if they are not a piece. */
  async pieceProof(start: number, count: number, length: number): Promise<Uint8Array> {
    pieceLevel(start, count, length)
    const above = await this.#above(length)
    const tile = Math.floor(start / TILE)
    if (count > TILE) return above.proof(tile, Math.ceil(count / TILE))
    const first = tile * TILE
    const own = await this.#tile(first, Math.min(first + TILE, length))
    return Buffer.concat([own.proof(start - first, count), above.proof(tile, 1)])
  }

  /** Caches tiles, because proofs requested together are often for neighbouring entries. */
  #tile(start: number, end: number): Promise<MerkleTree> {
    const key = `${start}-${end}`
    const known = this.#tiles.get(key)
    if (known) return known
    const tile = this.#read(start, end).then((leaves) => new MerkleTree(leaves))
    this.#tiles.set(key, tile)
    tile.catch(() => this.#tiles.delete(key))
    return tile
  }

  /** The tree above the tiles. The last one is cached, because nodes that catch up request proofs for the same length repeatedly. */
  async #above(length: number): Promise<MerkleTree> {
    if (this.#upper?.length === length) return this.#upper.tree
    const full = Math.floor(length / TILE)
    await this.#grow(full)
    const open = length % TILE === 0 ? [] : [rootOf(await this.#read(full * TILE, length))]
    const tree = new MerkleTree(Buffer.concat([this.#roots.subarray(0, full * HASH_BYTES), ...open]))
    this.#upper = { length, tree }
    return tree
  }

  /** Proves that a log of `from` entries is the beginning of a log of `to` entries (consistency.ts). */
  consistency(from: number, to: number): Promise<Uint8Array> {
    return consistencyProof(from, to, (start, end) => this.#range(start, end))
  }

  /** The root of the first `length` entries. */
  root(length: number): Promise<Uint8Array> {
    return this.#range(0, length)
  }

  /** Reads in advance what proofs need of the first `length` entries. */
  prepare(length: number): Promise<void> {
    return this.#grow(Math.floor(length / TILE))
  }

  /** Root of a subtree of the log. A subtree larger than a tile begins at a tile. */
  async #range(start: number, end: number): Promise<Uint8Array> {
    if (end - start <= TILE) return rootOf(await this.#read(start, end))
    const full = Math.floor(end / TILE)
    await this.#grow(full)
    const roots = this.#roots.subarray((start / TILE) * HASH_BYTES, full * HASH_BYTES)
    return rootOf(end % TILE === 0 ? roots : Buffer.concat([roots, rootOf(await this.#read(full * TILE, end))]))
  }

  /** Runs one extension at a time. Callers that wait find most of the work done. */
  #grow(full: number): Promise<void> {
    this.#growing = this.#growing.catch(() => undefined).then(() => this.#growTo(full))
    return this.#growing
  }

  async #growTo(full: number): Promise<void> {
    if (this.#readRoots && countOf(this.#roots) < full)
      this.#roots = Buffer.concat([this.#roots, await this.#readRoots(countOf(this.#roots), full)])
    for (let have = countOf(this.#roots); have < full; have = countOf(this.#roots)) {
      const count = Math.min(full - have, TILES_AT_ONCE)
      const leaves = await this.#read(have * TILE, (have + count) * TILE)
      this.#roots = Buffer.concat([this.#roots, ...tileRoots(leaves, count)])
    }
  }
}

/** The roots of `count` tiles, from their packed leaves. */
export function tileRoots(leaves: Uint8Array, count: number): Uint8Array[] {
  const bytes = TILE * HASH_BYTES
  return Array.from({ length: count }, (_, i) => rootOf(leaves.subarray(i * bytes, (i + 1) * bytes)))
}
