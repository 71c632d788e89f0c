/**
 * Reads blobs from their objects. Every leaf is verified against the blob's hash tree. What is damaged or missing in the bucket is fetched
 * from elsewhere, if anybody has it.
 */
import { LRUCache } from 'lru-cache'
import {
  HASH_BYTES,
  hashAt,
  isRoot,
  LEAF_BYTES,
  leafCount,
  leafHash,
  rootOf,
} from '../../../protocol/contract/log/merkle.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { leavesOf } from '../../../protocol/stores/blobs/hashing.js'
import type { BlobDamage, Repair } from '../../../protocol/stores/disk/healing.js'
import { corrupt, missing } from '../../../protocol/stores/disk/trees.js'
import { isMissing, type S3Bucket } from './bucket.js'
import { type PlacedBlob, partsOf, treeKey } from './keys.js'

export interface BlobReaderParts {
  bucket: S3Bucket
  repair: Repair
  repairTimeoutMs: number
  onDamage: (damage: BlobDamage) => void
}

/** A blob, and where to read it. */
export interface ReadableBlob {
  stored: StoredBlob
  placed: PlacedBlob
  /** For repairs: a scope that has the blob. */
  scope: string
}

export interface WholeBlob {
  bytes: Uint8Array
  leaves: Uint8Array
  /** The bytes in the bucket were damaged. */
  isHealed: boolean
}

const TREES_BYTES = 32 * 1024 * 1024
const REPAIR_BYTES = 1024 * 1024

export class BlobReader {
  readonly #parts: BlobReaderParts
  /** Leaf hashes by root. */
  readonly #leaves = new LRUCache<string, Uint8Array>({
    maxSize: TREES_BYTES,
    sizeCalculation: (leaves) => 512 + leaves.length,
  })

  constructor(parts: BlobReaderParts) {
    this.#parts = parts
  }

  /** Keeps the leaf hashes of a blob that was just written or verified. */
  remember(root: string, leaves: Uint8Array): void {
    this.#leaves.set(root, leaves)
  }

  /** Reads a whole blob of one part into `memory`. Throws `corrupt`. */
  async whole(blob: ReadableBlob, memory: Uint8Array): Promise<WholeBlob> {
    const { stored } = blob
    const bytes = memory.subarray(0, stored.size)
    const isThere = await this.#read(blob, 0, bytes)
    const leaves = leavesOf(bytes)
    if (isThere && isRoot(rootOf(leaves), stored.root)) return { bytes, leaves, isHealed: false }
    await this.#repairAll(blob, bytes)
    return { bytes, leaves: leavesOf(bytes), isHealed: true }
  }

  /** The verified leaf hashes of a blob. Throws `corrupt` if they cannot be found or computed. */
  async leaves(blob: ReadableBlob): Promise<Uint8Array> {
    const { stored } = blob
    const kept = this.#leaves.get(stored.root)
    if (kept) return kept
    const leaves = blob.placed.parts
      ? ((await this.#storedLeaves(blob)) ?? (await this.#computedLeaves(blob)))
      : (await this.whole(blob, new Uint8Array(stored.size))).leaves
    this.#leaves.set(stored.root, leaves)
    return leaves
  }

  /** Fills `into` with verified bytes. `start` is the beginning of a leaf. Throws `corrupt`. */
  async fill(
    blob: ReadableBlob,
    leaves: Uint8Array,
    start: number,
    into: Uint8Array,
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#read(blob, start, into, signal)
    for (let at = 0; at < into.length; at += LEAF_BYTES) {
      const leaf = (start + at) / LEAF_BYTES
      await this.#verify(blob, leaves, leaf, into.subarray(at, at + LEAF_BYTES), signal)
    }
  }

  /**
   * Streams verified bytes. A chunk is valid until the next one is requested. Returns whether some of them were damaged in the bucket.
   * Throws `corrupt`.
   */
  async *read(
    blob: ReadableBlob,
    { start, end }: { start: number; end: number },
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, boolean, undefined> {
    const { size } = blob.stored
    if (!blob.placed.parts) {
      const { bytes, isHealed } = await this.whole(blob, new Uint8Array(size))
      yield bytes.subarray(start, end)
      return isHealed
    }
    const leaves = await this.leaves(blob)
    const memory = new Uint8Array(LEAF_BYTES)
    const first = start - (start % LEAF_BYTES)
    const stop = Math.min(Math.ceil(end / LEAF_BYTES) * LEAF_BYTES, size)
    let at = first
    let isHealed = false
    for await (const bytes of this.#inLeaves(this.#stream(blob, first, stop, signal), stop - first, memory)) {
      isHealed = (await this.#verify(blob, leaves, at / LEAF_BYTES, bytes, signal)) || isHealed
      yield bytes.subarray(Math.max(0, start - at), Math.min(bytes.length, end - at))
      at += bytes.length
    }
    return isHealed
  }

  /** Cuts a stream into leaves. If it ends early because objects are missing, the rest is zeros. */
  async *#inLeaves(
    chunks: AsyncIterable<Uint8Array>,
    size: number,
    memory: Uint8Array,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    let left = size
    let filled = 0
    const leaf = () => memory.subarray(0, Math.min(LEAF_BYTES, left))
    try {
      for await (const chunk of chunks)
        for (let rest = chunk; rest.length > 0;) {
          const part = rest.subarray(0, leaf().length - filled)
          memory.set(part, filled)
          filled += part.length
          rest = rest.subarray(part.length)
          if (filled < leaf().length) continue
          yield leaf()
          left -= filled
          filled = 0
        }
    } catch (error) {
      if (!isMissing(error)) throw error
    }
    for (; left > 0; left -= leaf().length) {
      memory.fill(0)
      yield leaf()
    }
  }

  async *#stream(
    blob: ReadableBlob,
    start: number,
    end: number,
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    for (const part of within(blob.placed, start, end))
      yield* this.#parts.bucket.stream(part.key, part.start, part.end, signal)
  }

  /** False: objects are missing, and some bytes are not set. */
  async #read({ placed }: ReadableBlob, start: number, into: Uint8Array, signal?: AbortSignal): Promise<boolean> {
    let filled = 0
    try {
      for (const part of within(placed, start, start + into.length)) {
        const length = part.end - part.start
        await this.#parts.bucket.read(part.key, part.start, into.subarray(filled, filled + length), signal)
        filled += length
      }
    } catch (error) {
      if (!isMissing(error)) throw error
    }
    return filled === into.length
  }

  /** Heals a damaged leaf in place, and returns whether that was needed. */
  async #verify(
    { stored, scope }: ReadableBlob,
    leaves: Uint8Array,
    leaf: number,
    bytes: Uint8Array,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const expected = hashAt(leaves, leaf)
    if (Buffer.compare(leafHash(bytes), expected) === 0) return false
    const { digest } = stored
    const start = leaf * LEAF_BYTES
    const repaired = await this.#ask(stored, scope, start, start + bytes.length, signal)
    const healed = repaired !== undefined && Buffer.compare(leafHash(repaired), expected) === 0
    this.#parts.onDamage({ digest, leaf, healed })
    if (!healed) throw corrupt(stored)
    bytes.set(repaired)
    return true
  }

  async #repairAll({ stored, scope }: ReadableBlob, into: Uint8Array): Promise<void> {
    for (let at = 0; at < into.length; at += REPAIR_BYTES) {
      const end = Math.min(at + REPAIR_BYTES, into.length)
      const bytes = await this.#ask(stored, scope, at, end)
      if (bytes?.length !== end - at) break
      into.set(bytes, at)
    }
    const healed = isRoot(rootOf(leavesOf(into)), stored.root)
    this.#parts.onDamage({ digest: stored.digest, leaf: undefined, healed })
    if (!healed)
      throw new RegistryError('corrupt', `The object of ${stored.digest} is missing from the bucket, or damaged`)
  }

  async #ask(
    stored: StoredBlob,
    scope: string,
    start: number,
    end: number,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const either = deadline(this.#parts.repairTimeoutMs, ...(signal ? [signal] : []))
    return this.#parts.repair(stored, scope, start, end, either).catch(() => undefined)
  }

  async #storedLeaves({ stored, placed }: ReadableBlob): Promise<Uint8Array | undefined> {
    const leaves = new Uint8Array(leafCount(stored.size) * HASH_BYTES)
    try {
      await this.#parts.bucket.read(treeKey(placed), 0, leaves)
    } catch (error) {
      if (isMissing(error)) return undefined
      throw error
    }
    return isRoot(rootOf(leaves), stored.root) ? leaves : undefined
  }

  async #computedLeaves(blob: ReadableBlob): Promise<Uint8Array> {
    const { stored } = blob
    const leaves = new Uint8Array(leafCount(stored.size) * HASH_BYTES)
    let leaf = 0
    const chunks = this.#stream(blob, 0, stored.size)
    for await (const bytes of this.#inLeaves(chunks, stored.size, new Uint8Array(LEAF_BYTES)))
      leaves.set(leafHash(bytes), HASH_BYTES * leaf++)
    if (!isRoot(rootOf(leaves), stored.root)) throw corrupt(stored)
    return leaves
  }
}

/** The parts of objects that hold bytes [start, end) of a blob. */
function* within(
  placed: PlacedBlob,
  start: number,
  end: number,
): Iterable<{ key: string; start: number; end: number }> {
  let begin = 0
  for (const { key, size } of partsOf(placed)) {
    const range = { start: Math.max(start - begin, 0), end: Math.min(end - begin, size) }
    if (range.start < range.end) yield { key, ...range }
    begin += size
  }
}

/** Whether a blob can be read at all. The record and the bucket may disagree about its size. */
export function refuseOtherSize(stored: StoredBlob, placed: PlacedBlob | undefined): asserts placed is PlacedBlob {
  if (!placed) throw missing(stored)
  if (placed.size !== stored.size)
    throw new RegistryError('corrupt', `The record of ${stored.digest} has another size than its bytes`)
}
