/**
 * Decides whether the bytes that were read from a record are those of a blob. They are hashed and compared with the blob's root once in each
 * period. In between, their CRC-32 must be the one that they had then, which finds damage at a fraction of the cost.
 */
import { randomInt } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { isRoot, LEAF_BYTES, leafHash, rootOf } from '../../contract/log/merkle.js'
import type { StoredBlob } from '../../contract/records/files.js'
import { mixed } from '../../runtime/hash32.js'
import { leavesOf } from '../blobs/hashing.js'
import { hexAt, type PackedRecord } from './record-index.js'

export interface VerifyingOptions {
  /** Length of a period. With 0, bytes are hashed each time. */
  reverifyMs: number
  now: () => number
}

export class RecordVerifier {
  readonly #options: VerifyingOptions
  readonly #seed = randomInt(2 ** 32)

  constructor(options: VerifyingOptions) {
    this.#options = options
  }

  /** `isThorough`: hashes the bytes in any case. */
  matches({ pack, ordinal }: PackedRecord, { size, root }: StoredBlob, bytes: Uint8Array, isThorough = false): boolean {
    if (bytes.length !== size) return false
    const { reverifyMs, now } = this.#options
    if (reverifyMs <= 0 || size === 0) return hasRoot(bytes, root)
    // The check depends on the root and the period, so it holds for no others. It is never 0, which records begin with.
    const check = crc32(bytes, mixed(mixed(this.#seed ^ hexAt(root, 0, 8)) ^ Math.floor(now() / reverifyMs))) || 1
    if (!isThorough && pack.checks[ordinal] === check) return true
    const isRight = hasRoot(bytes, root)
    pack.checks[ordinal] = isRight ? check : 0
    return isRight
  }
}

function hasRoot(bytes: Uint8Array, root: string): boolean {
  return isRoot(bytes.length > 0 && bytes.length <= LEAF_BYTES ? leafHash(bytes) : rootOf(leavesOf(bytes)), root)
}
