/**
 * The hash trees of blobs on disk, each verified against the root in the blob's record. Trees are cached in memory up to a limit.
 * Otherwise they are read from the file next to the blob, or computed again if that file is missing or wrong.
 */
import { LRUCache } from 'lru-cache'
import { HASH_BYTES, isRoot, LEAF_BYTES, leafCount, MerkleTree } from '../../contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../contract/records/files.js'
import { RegistryError } from '../../runtime/errors.js'
import { closeFile, openFile, readFully, statOf } from '../blobs/descriptor.js'
import { leavesOf } from '../blobs/hashing.js'
import { TREE_ABOVE_BYTES } from '../blobs/layout.js'
import type { Shelf } from './shelf.js'
import { READ_BYTES } from './writing.js'

export class Trees {
  readonly #shelf: Shelf
  readonly #kept: LRUCache<string, MerkleTree>
  readonly #loading = new Map<string, Promise<MerkleTree>>()

  constructor(shelf: Shelf, maxBytes: number) {
    this.#shelf = shelf
    this.#kept = new LRUCache({ maxSize: maxBytes, sizeCalculation: (tree) => 512 + 2 * tree.leaves.length })
  }

  /** Throws `corrupt` if the bytes on disk do not match the root in the record, `unavailable` if they do not exist. */
  async get(stored: StoredBlob): Promise<MerkleTree> {
    const kept = this.#kept.get(stored.root)
    if (kept) return kept
    const running = this.#loading.get(stored.root)
    if (running) return running
    const loading = this.#load(stored).finally(() => this.#loading.delete(stored.root))
    this.#loading.set(stored.root, loading)
    return loading
  }

  async #load(stored: StoredBlob): Promise<MerkleTree> {
    const tree = (await this.#read(stored)) ?? (await this.#make(stored))
    this.#kept.set(stored.root, tree)
    return tree
  }

  async #read(stored: StoredBlob): Promise<MerkleTree | undefined> {
    if (stored.size <= TREE_ABOVE_BYTES) return undefined
    const descriptor = await openFile(this.#shelf.layout.tree(stored.digest), 'read').catch(() => undefined)
    if (descriptor === undefined) return undefined
    try {
      const leaves = Buffer.allocUnsafeSlow(leafCount(stored.size) * HASH_BYTES)
      if (statOf(descriptor).size !== leaves.length) return undefined
      if ((await readFully(descriptor, leaves, 0)) < leaves.length) return undefined
      const tree = new MerkleTree(leaves)
      return isRoot(tree.root, stored.root) ? tree : undefined
    } finally {
      await closeFile(descriptor)
    }
  }

  async #make(stored: StoredBlob): Promise<MerkleTree> {
    const packed = await this.#shelf.packs.read(stored)
    if (packed instanceof Uint8Array) return new MerkleTree(leavesOf(packed))
    const descriptor = await openFile(this.#shelf.layout.blob(stored.digest), 'read')
    if (descriptor === undefined) throw packed ? corrupt(stored) : missing(stored)
    try {
      const tree = new MerkleTree(await hashLeaves(descriptor, stored.size))
      if (!isRoot(tree.root, stored.root)) throw corrupt(stored)
      // Storing the tree only saves work later, so a full disk must not prevent the bytes from being read.
      if (stored.size > TREE_ABOVE_BYTES) await this.#shelf.placeTree(stored.digest, tree.leaves).catch(() => undefined)
      return tree
    } finally {
      await closeFile(descriptor)
    }
  }
}

export function corrupt(stored: StoredBlob): RegistryError {
  return new RegistryError('corrupt', `The bytes held of ${stored.digest} do not match their digest`)
}

export function missing(stored: StoredBlob): RegistryError {
  return absent(stored.digest)
}

export function absent(digest: Digest): RegistryError {
  return new RegistryError('unavailable', `The bytes of ${digest} are not held here`, { code: 'blob_missing' })
}

/** If the file is too short, the missing hashes are zeros, which cannot match. */
async function hashLeaves(descriptor: number, size: number): Promise<Uint8Array> {
  const leaves = new Uint8Array(leafCount(size) * HASH_BYTES)
  const buffer = Buffer.allocUnsafeSlow(Math.min(size, READ_BYTES))
  for (let at = 0; at < size; at += buffer.length) {
    const chunk = buffer.subarray(0, Math.min(buffer.length, size - at))
    const filled = await readFully(descriptor, chunk, at)
    leaves.set(leavesOf(chunk.subarray(0, filled)), (at / LEAF_BYTES) * HASH_BYTES)
    if (filled < chunk.length) break
  }
  return leaves
}
