/** A piece of a blob as peers exchange it: an aligned range of leaves (merkle.ts) that can be verified on its own. */

import { isRoot, LEAF_BYTES, leafCount, rootFromPiece } from '../../contract/log/merkle.js'
import type { StoredBlob } from '../../contract/records/files.js'
import { RegistryError } from '../../runtime/errors.js'
import { leavesOf } from './hashing.js'

export interface BlobPiece {
  bytes: Uint8Array
  /** Sibling hashes between the piece and the root, lowest first, 32 bytes each. */
  proof: Uint8Array
}

/** Verifies that a piece belongs to the blob at this position and returns its leaf hashes; undefined if it does not. */
export function verifyPiece(
  stored: StoredBlob,
  firstLeaf: number,
  { bytes, proof }: BlobPiece,
): Uint8Array | undefined {
  const total = leafCount(stored.size)
  const length = Math.min(leafCount(bytes.length) * LEAF_BYTES, stored.size - firstLeaf * LEAF_BYTES)
  if (bytes.length !== length) return undefined
  const leaves = leavesOf(bytes)
  try {
    return isRoot(rootFromPiece(leaves, firstLeaf, total, proof), stored.root) ? leaves : undefined
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'invalid') return undefined
    throw error
  }
}
