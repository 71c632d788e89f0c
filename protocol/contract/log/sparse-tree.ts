/**
 * A Merkle tree (merkle.ts) of which some subtrees are known only by their roots. It gives the same roots and proofs as the whole tree,
 * unless they need a hash from inside such a subtree.
 */
import { RegistryError } from '../../runtime/errors.js'
import { nodeHash, pieceLevel } from './merkle.js'

/** `count` leaves from the position `start`, counted from 0. The count is a power of two, and divides the start. */
export interface Subtree {
  start: number
  count: number
  root: Uint8Array
}

/** The code of the error for a hash from inside a subtree. */
export const HASH_NOT_HELD = 'hash_not_held'

export class SparseTree {
  readonly #size: number
  readonly #subtrees: ReadonlyMap<number, Subtree>

  /** `subtrees`: consecutive ones. The positions in this tree are counted from the first. */
  constructor(subtrees: readonly Subtree[]) {
    const first = subtrees[0]?.start ?? 0
    this.#subtrees = new Map(subtrees.map((one) => [one.start - first, one]))
    this.#size = subtrees.reduce((sum, { count }) => sum + count, 0)
  }

  get root(): Uint8Array {
    return this.rootOf(0, this.#size)
  }

  /** The root of the subtree over the leaves [start, end). Throws `unavailable`. */
  rootOf(start: number, end: number): Uint8Array {
    const known = this.#subtrees.get(start)
    if (known?.count === end - start) return known.root
    if (!known || known.count > end - start) throw hashNotHeld()
    const middle = start + 2 ** (Math.ceil(Math.log2(end - start)) - 1)
    return nodeHash(this.rootOf(start, middle), this.rootOf(middle, end))
  }

  /** Like `MerkleTree.proof`. Throws `unavailable`. */
  proof(start: number, count: number): Uint8Array {
    const siblings: Uint8Array[] = []
    for (let width = 2 ** pieceLevel(start, count, this.#size); width < this.#size; width *= 2) {
      const own = start - (start % width)
      const sibling = own % (2 * width) === 0 ? own + width : own - width
      if (sibling < this.#size) siblings.push(this.rootOf(sibling, Math.min(sibling + width, this.#size)))
    }
    return Buffer.concat(siblings)
  }
}

/** Joins siblings, until the subtrees are as large as they can be. They must be given in order, and may have gaps. */
export function largestSubtrees(subtrees: Iterable<Subtree>): Subtree[] {
  const joined: Subtree[] = []
  for (let right of subtrees) {
    for (let left = joined.at(-1); left && areSiblings(left, right); left = joined.at(-1)) {
      joined.pop()
      right = { start: left.start, count: 2 * left.count, root: nodeHash(left.root, right.root) }
    }
    joined.push(right)
  }
  return joined
}

export function hashNotHeld(): RegistryError {
  const sentence = 'This node does not keep the hashes of old changes in other repositories; ask the primary'
  return new RegistryError('unavailable', sentence, { code: HASH_NOT_HELD })
}

function areSiblings(left: Subtree, right: Subtree): boolean {
  return left.count === right.count && left.start + left.count === right.start && left.start % (2 * left.count) === 0
}
