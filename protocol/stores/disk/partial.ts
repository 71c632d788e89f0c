/**
 * A blob that a transfer fills in any order. Its file is in incoming/ and is lost with the process, because after a restart all its bytes
 * would have to be hashed again. Bytes are verified before they are written, so reads do not hash them again.
 */

import { countOf, isRoot, LEAF_BYTES, leafCount, pieceLevel, rootOf } from '../../contract/log/merkle.js'
import type { StoredBlob } from '../../contract/records/files.js'
import { RegistryError } from '../../runtime/errors.js'
import { readFully, type TemporaryFile, truncateFile, writeFully } from '../blobs/descriptor.js'
import type { BlobPiece } from '../blobs/piece.js'
import { PartialTree } from './partial-tree.js'
import { RunningWork } from './running.js'
import type { Shelf } from './shelf.js'
import { corrupt } from './trees.js'

export class PartialBlob {
  readonly stored: StoredBlob
  /** Number of leaves of the whole blob. */
  readonly leaves: number
  readonly #shelf: Shelf
  readonly #file: TemporaryFile
  readonly #tree: PartialTree
  readonly #have: Uint8Array
  readonly #running = new RunningWork()
  #missing: number
  #completing: Promise<void> | undefined
  #completed = false
  #closing: Promise<void> | undefined

  private constructor(shelf: Shelf, file: TemporaryFile, stored: StoredBlob) {
    this.#shelf = shelf
    this.#file = file
    this.stored = stored
    this.leaves = leafCount(stored.size)
    this.#missing = this.leaves
    this.#have = new Uint8Array(Math.ceil(this.leaves / 8))
    this.#tree = new PartialTree(this.leaves, stored.root)
  }

  static async create(shelf: Shelf, stored: StoredBlob): Promise<PartialBlob> {
    const file = await shelf.create()
    try {
      await truncateFile(file.descriptor, stored.size)
      return new PartialBlob(shelf, file, stored)
    } catch (error) {
      await file.discard()
      throw error
    }
  }

  /** Number of leaves that have not arrived yet. */
  get missing(): number {
    return this.#missing
  }

  /** A copy of the bitmap of arrived leaves, beginning with the lowest bit of the first byte. */
  get bitmap(): Uint8Array {
    return this.#have.slice()
  }

  /** Whether all of these leaves have arrived. */
  has(firstLeaf: number, count = 1): boolean {
    for (let leaf = firstLeaf; leaf < firstLeaf + count; leaf++)
      if (((this.#have[leaf >> 3] ?? 0) & (1 << (leaf & 7))) === 0) return false
    return firstLeaf >= 0 && firstLeaf + count <= this.leaves
  }

  /** Adds all leaf hashes of the blob; from then on, pieces need no proof. Throws `corrupt` if the hashes do not lead to the root. */
  learn(leafHashes: Uint8Array): void {
    if (countOf(leafHashes) !== this.leaves) throw corrupt(this.stored)
    if (this.leaves > 0 && !this.#tree.add(0, leafHashes, NOTHING)) throw corrupt(this.stored)
  }

  /**
   * Writes a piece whose leaf hashes the caller has computed from these bytes. The hashes are checked by the proof, or against the known
   * part of the tree. If neither is possible, the caller's own check counts until `complete`. Throws `corrupt`, and writes nothing, if
   * they do not belong to the blob.
   */
  async write(firstLeaf: number, bytes: Uint8Array, leafHashes: Uint8Array, proof?: Uint8Array): Promise<void> {
    const count = countOf(leafHashes)
    pieceLevel(firstLeaf, count, this.leaves)
    const start = firstLeaf * LEAF_BYTES
    if (bytes.length !== Math.min(count * LEAF_BYTES, this.stored.size - start))
      throw new RegistryError('invalid', 'A piece has other bytes than its leaf hashes')
    const belongs = proof ? this.#tree.add(firstLeaf, leafHashes, proof) : this.#tree.accept(firstLeaf, leafHashes)
    if (!belongs) throw corrupt(this.stored)
    await this.#running.run(async () => {
      if (this.#completing || this.has(firstLeaf, count)) return
      await writeFully(this.#file.descriptor, bytes, start)
      for (let leaf = firstLeaf; leaf < firstLeaf + count; leaf++) this.#mark(leaf)
    })
  }

  /** Bytes [start, end), in new memory or in `into`; undefined if some of them have not arrived. */
  async read(start: number, end: number, into?: Uint8Array): Promise<Uint8Array | undefined> {
    const first = Math.floor(start / LEAF_BYTES)
    if (end > this.stored.size || start > end || !this.has(first, leafCount(end) - first)) return undefined
    const bytes = into ? into.subarray(0, end - start) : Buffer.allocUnsafeSlow(end - start)
    return this.#running.run(async () => {
      if ((await readFully(this.#file.descriptor, bytes, start)) < end - start) throw corrupt(this.stored)
      return bytes
    })
  }

  /** A piece for another peer; undefined if its bytes have not arrived, or too little of the tree is known to prove it. */
  async piece(firstLeaf: number, count: number): Promise<BlobPiece | undefined> {
    if (!this.has(firstLeaf, count)) return undefined
    const proof = this.#tree.proof(firstLeaf, count)
    const start = firstLeaf * LEAF_BYTES
    const bytes = proof && (await this.read(start, Math.min(start + count * LEAF_BYTES, this.stored.size)))
    return proof && bytes && { bytes, proof }
  }

  /**
   * Turns the complete file into a blob, which is durable when this returns. It can still be read here until `close`. Throws `invalid`
   * while leaves are missing, `corrupt` if the bytes are not this blob.
   */
  async complete(): Promise<void> {
    if (this.#missing > 0) throw new RegistryError('invalid', `${this.#missing} leaves of the blob are missing`)
    this.#completing ??= this.#running.run(async () => {
      if (!isRoot(rootOf(this.#tree.leaves), this.stored.root)) throw corrupt(this.stored)
      await this.#shelf.place(this.#file, this.stored.digest, this.#tree.leaves)
      this.#completed = true
    })
    await this.#completing
  }

  /** Waits for reads and writes in progress. If the blob was not completed, its file is deleted. */
  async close(): Promise<void> {
    this.#closing ??= this.#running.close().then(async () => {
      if (this.#completed) this.#file.close()
      else await this.#file.discard()
    })
    await this.#closing
  }

  #mark(leaf: number): void {
    const byte = this.#have[leaf >> 3] ?? 0
    const bit = 1 << (leaf & 7)
    if ((byte & bit) !== 0) return
    this.#have[leaf >> 3] = byte | bit
    this.#missing--
  }
}

const NOTHING = new Uint8Array(0)
