/**
 * Repairs damaged blobs: requests the correct bytes elsewhere, verifies them, returns them to the reader and writes them back to disk.
 * Without a source for repairs, damage is an error (`corrupt`).
 */
import { hashAt, LEAF_BYTES, leafHash, type MerkleTree } from '../../contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../contract/records/files.js'
import { deadline } from '../../runtime/deadline.js'
import { closeFile, openFile, truncateFile, writeFully } from '../blobs/descriptor.js'
import type { Shelf } from './shelf.js'
import { corrupt } from './trees.js'
import { type BufferPool, storeBody } from './writing.js'

/** Fetches bytes [start, end) of a blob from another place. They may be wrong. undefined: nobody has them. */
export type Repair = (
  stored: StoredBlob,
  scope: string,
  start: number,
  end: number,
  signal: AbortSignal,
) => Promise<Uint8Array | undefined>

/** A damage report for the log and the metrics. */
export interface BlobDamage {
  digest: Digest
  /** Number of the damaged leaf; undefined: the whole blob. */
  leaf: number | undefined
  /** Whether correct bytes were found. */
  healed: boolean
  /** Why correct bytes were not found, or could not be written back. */
  cause?: unknown
}

export interface HealingOptions {
  repair?: Repair
  repairTimeoutMs: number
  onDamage: (damage: BlobDamage) => void
}

export class Healing {
  readonly #shelf: Shelf
  readonly #buffers: BufferPool
  readonly #options: HealingOptions

  constructor(shelf: Shelf, buffers: BufferPool, options: HealingOptions) {
    this.#shelf = shelf
    this.#buffers = buffers
    this.#options = options
  }

  get possible(): boolean {
    return this.#options.repair !== undefined
  }

  /** The correct bytes of one leaf. Throws `corrupt` when they are not available. */
  async leaf(
    stored: StoredBlob,
    scope: string,
    tree: MerkleTree,
    leaf: number,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    const start = leaf * LEAF_BYTES
    const end = Math.min(start + LEAF_BYTES, stored.size)
    try {
      const bytes = await this.#ask(stored, scope, start, end, signal)
      if (!bytes || Buffer.compare(leafHash(bytes), hashAt(tree.leaves, leaf)) !== 0) throw corrupt(stored)
      const cause = await this.#writeBack(stored, start, bytes)
      this.#options.onDamage({ digest: stored.digest, leaf, healed: true, ...cause })
      return bytes
    } catch (cause) {
      this.#options.onDamage({ digest: stored.digest, leaf, healed: false, cause })
      throw corrupt(stored)
    }
  }

  /** Fetches the whole blob again, if it is not known which bytes are wrong. */
  async whole(stored: StoredBlob, scope: string, signal?: AbortSignal): Promise<void> {
    try {
      await storeBody(this.#shelf, this.#buffers, this.#stream(stored, scope, signal), {
        limit: stored.size,
        expected: stored,
      })
      this.#options.onDamage({ digest: stored.digest, leaf: undefined, healed: true })
    } catch (cause) {
      this.#options.onDamage({ digest: stored.digest, leaf: undefined, healed: false, cause })
      throw corrupt(stored)
    }
  }

  /** Restores the length of a file. Missing bytes are then detected as wrong and repaired. */
  async resize(stored: StoredBlob): Promise<void> {
    const descriptor = await openFile(this.#shelf.layout.blob(stored.digest), 'write')
    if (descriptor === undefined) return
    try {
      await truncateFile(descriptor, stored.size)
    } finally {
      await closeFile(descriptor)
    }
  }

  async #ask(stored: StoredBlob, scope: string, start: number, end: number, signal?: AbortSignal) {
    const either = deadline(this.#options.repairTimeoutMs, ...(signal ? [signal] : []))
    return this.#options.repair?.(stored, scope, start, end, either)
  }

  async *#stream(stored: StoredBlob, scope: string, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    for (let start = 0; start < stored.size; start += ASK_BYTES) {
      const bytes = await this.#ask(stored, scope, start, Math.min(start + ASK_BYTES, stored.size), signal)
      if (!bytes) throw corrupt(stored)
      yield bytes
    }
  }

  /** Errors are only reported with the damage, because the reader gets its bytes even if the disk cannot store them. */
  async #writeBack(stored: StoredBlob, start: number, bytes: Uint8Array): Promise<{ cause?: unknown }> {
    try {
      const descriptor = await openFile(this.#shelf.layout.blob(stored.digest), 'write')
      if (descriptor === undefined) return {}
      try {
        await writeFully(descriptor, bytes, start)
        await this.#shelf.syncBytes(descriptor)
      } finally {
        await closeFile(descriptor)
      }
      return {}
    } catch (cause) {
      return { cause }
    }
  }
}

const ASK_BYTES = 1024 * 1024
