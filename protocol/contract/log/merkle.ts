/**
 * Merkle trees of RFC 9162 section 2.1.1 with SHA-256, for the change log and for the bytes of blobs. Lists of hashes are packed into one
 * Uint8Array, 32 bytes each. A tree without leaves has the RFC's root, the SHA-256 of nothing; this is also the root of an empty blob. A
 * node without a sibling is its own parent, which is equivalent to the RFC's recursive definition.
 */
import { createHash, hash } from 'node:crypto'
import { RegistryError } from '../../runtime/errors.js'

export const HASH_BYTES = 32
/** Blobs are split into leaves of this size. The last leaf may be shorter. */
export const LEAF_BYTES = 64 * 1024

/** Number of leaves of a blob with `size` bytes. */
export function leafCount(size: number): number {
  return Math.ceil(size / LEAF_BYTES)
}

/** SHA-256(0x00 || data). The data may be passed in several parts. */
export function leafHash(...data: Uint8Array[]): Uint8Array {
  const end = data.reduce((sum, { length }) => sum + length, 1)
  if (end <= SMALL.length) return hashSmall(data, end)
  const hashing = createHash('sha256').update(LEAF_PREFIX)
  for (const part of data) hashing.update(part)
  return hashing.digest()
}

/** SHA-256(0x01 || left || right). */
export function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  NODE.set(left, 1)
  NODE.set(right, 1 + HASH_BYTES)
  return hash('sha256', NODE, 'buffer')
}

export function rootOf(leaves: Uint8Array): Uint8Array {
  return new MerkleTree(leaves).root
}

/** Whether the computed root equals the root in a record, which is lowercase hexadecimal. */
export function isRoot(computed: Uint8Array, root: string): boolean {
  return hexOf(computed) === root
}

/** The sibling hashes between an aligned piece and the root, lowest first. For many proofs of one blob, keep a MerkleTree. */
export function inclusionProof(leaves: Uint8Array, start: number, count: number): Uint8Array {
  return new MerkleTree(leaves).proof(start, count)
}

/**
 * Computes the root from a piece and its proof; the caller compares it. A piece has 2^k leaves and begins at a multiple of 2^k; only the
 * last piece of a tree may be shorter. Throws `invalid` if the leaves are not a piece, or the proof has the wrong length.
 */
export function rootFromPiece(leaves: Uint8Array, start: number, total: number, proof: Uint8Array): Uint8Array {
  let level = pieceLevel(start, countOf(leaves), total)
  let index = start / 2 ** level
  let computed = rootOf(leaves)
  let used = 0
  for (let width = Math.ceil(total / 2 ** level); width > 1; width = Math.ceil(width / 2), level++) {
    const sibling = siblingOf(index)
    if (sibling < width) {
      const other = hashAt(proof, used++)
      if (other.length !== HASH_BYTES) throw new RegistryError('invalid', 'The proof of a piece is too short')
      computed = sibling > index ? nodeHash(computed, other) : nodeHash(other, computed)
    }
    index = Math.floor(index / 2)
  }
  if (proof.length !== used * HASH_BYTES) throw new RegistryError('invalid', 'The proof of a piece is too long')
  return computed
}

/** The tree level of a piece's own root; leaves have level 0. Throws `invalid` if [start, start + count) is not a piece of the tree. */
export function pieceLevel(start: number, count: number, total: number): number {
  const level = count > 1 ? Math.ceil(Math.log2(count)) : 0
  const end = start + count
  const inside = Number.isSafeInteger(start) && Number.isSafeInteger(count) && start >= 0 && count > 0 && end <= total
  if (!inside || start % 2 ** level !== 0 || (count !== 2 ** level && end !== total))
    throw new RegistryError('invalid', 'The asked leaves are not one piece of the blob')
  return level
}

/** A complete tree in memory. It takes 64 bytes per leaf; a proof takes O(log n) time. */
export class MerkleTree {
  readonly root: Uint8Array
  readonly leaves: Uint8Array
  readonly #levels: Uint8Array[]

  constructor(leaves: Uint8Array) {
    this.leaves = leaves
    this.#levels = [leaves]
    let level = leaves
    while (level.length > HASH_BYTES) {
      level = parentsOf(level)
      this.#levels.push(level)
    }
    this.root = countOf(leaves) === 0 ? createHash('sha256').digest() : level
  }

  get size(): number {
    return countOf(this.leaves)
  }

  /** See `inclusionProof`. */
  proof(start: number, count: number): Uint8Array {
    const level = pieceLevel(start, count, this.size)
    const siblings: Uint8Array[] = []
    let index = start / 2 ** level
    for (const hashes of this.#levels.slice(level)) {
      const sibling = hashAt(hashes, siblingOf(index))
      if (sibling.length > 0) siblings.push(sibling)
      index = Math.floor(index / 2)
    }
    return Buffer.concat(siblings)
  }
}

/**
 * A tree that grows only at its end. It keeps the roots of the complete subtrees along its right edge, one for each 1-bit of its size,
 * largest first. As JSON: {"size": 5, "edge": ["<64 hex>", "<64 hex>"]}.
 */
export class Frontier {
  #size = 0
  #edge: Uint8Array[] = []

  static fromJSON(value: unknown): Frontier {
    if (!isFrontierJson(value)) throw new RegistryError('corrupt', 'The stored edge of a Merkle tree is not one')
    const frontier = new Frontier()
    frontier.#size = value.size
    frontier.#edge = value.edge.map((text) => Buffer.from(text, 'hex'))
    return frontier
  }

  /** `edge`: smallest subtree first, as in a proof. */
  static of(size: number, edge: readonly Uint8Array[]): Frontier {
    return Frontier.fromJSON({ size, edge: edge.map(hexOf).reverse() })
  }

  /** Number of leaves. */
  get size(): number {
    return this.#size
  }

  /** Returns a tree with more leaves. This tree does not change. */
  with(leaves: Iterable<Uint8Array>): Frontier {
    const grown = new Frontier()
    grown.#size = this.#size
    grown.#edge = [...this.#edge]
    for (const leaf of leaves) grown.append(leaf)
    return grown
  }

  append(leaf: Uint8Array): void {
    if (leaf.length !== HASH_BYTES) throw new RegistryError('invalid', 'A leaf hash has 32 bytes')
    let node = leaf
    for (let full = this.#size; full % 2 === 1; full = Math.floor(full / 2)) {
      const left = this.#edge.pop()
      if (left) node = nodeHash(left, node)
    }
    // Copies the leaf, because the caller may reuse its buffer.
    this.#edge.push(node === leaf ? Uint8Array.from(leaf) : node)
    this.#size++
  }

  /** Whether this tree continues the tree with the given edge (smallest subtree first). */
  begins(edge: readonly Uint8Array[]): boolean {
    return edge.every((hash, at) => Buffer.compare(hash, this.#edge[edge.length - 1 - at] ?? EMPTY) === 0)
  }

  root(): Uint8Array {
    return (
      this.#edge.reduceRight<Uint8Array | undefined>(
        (right, left) => (right ? nodeHash(left, right) : left),
        undefined,
      ) ?? rootOf(EMPTY)
    )
  }

  toJSON(): { size: number; edge: string[] } {
    return { size: this.#size, edge: this.#edge.map(hexOf) }
  }
}

const LEAF_PREFIX = Uint8Array.of(0)
/** For data up to this size, copying costs less than a streaming hash. */
const SMALL = new Uint8Array(8192)
function hashSmall(data: readonly Uint8Array[], end: number): Uint8Array {
  let at = 1
  for (const part of data) {
    SMALL.set(part, at)
    at += part.length
  }
  return hash('sha256', SMALL.subarray(0, end), 'buffer')
}

/** Reusable input buffer of `nodeHash`. This is safe because hashing is synchronous. */
const NODE = new Uint8Array(1 + 2 * HASH_BYTES).fill(1, 0, 1)
const EMPTY = new Uint8Array(0)

/** The hash at an index of a packed list; empty after its end. */
export function hashAt(hashes: Uint8Array, index: number): Uint8Array {
  return hashes.subarray(index * HASH_BYTES, (index + 1) * HASH_BYTES)
}

/** Number of hashes in a packed list. */
export function countOf(hashes: Uint8Array): number {
  if (hashes.length % HASH_BYTES !== 0)
    throw new RegistryError('invalid', 'A list of hashes has a multiple of 32 bytes')
  return hashes.length / HASH_BYTES
}

/** Avoids `index ^ 1`, because a log can have more than 2^31 leaves. */
export function siblingOf(index: number): number {
  return index % 2 === 0 ? index + 1 : index - 1
}

function parentsOf(level: Uint8Array): Uint8Array {
  const width = countOf(level)
  const parents = new Uint8Array(Math.ceil(width / 2) * HASH_BYTES)
  for (let index = 0; index < width; index += 2) {
    const left = hashAt(level, index)
    parents.set(index + 1 < width ? nodeHash(left, hashAt(level, index + 1)) : left, (index / 2) * HASH_BYTES)
  }
  return parents
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex')
}

function isFrontierJson(value: unknown): value is { size: number; edge: string[] } {
  if (typeof value !== 'object' || value === null || !('size' in value) || !('edge' in value)) return false
  const { size, edge } = value
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0 || !Array.isArray(edge)) return false
  const subtrees = size.toString(2).replaceAll('0', '').length
  return edge.length === subtrees && edge.every((text) => typeof text === 'string' && /^[0-9a-f]{64}$/.test(text))
}
