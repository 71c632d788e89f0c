/**
 * Reads blobs from disk. Every leaf is verified against the blob's tree before it is returned, unless this process has verified it
 * before and the file has not changed since (trust.ts, open-files.ts).
 */

import { hashAt, isRoot, LEAF_BYTES, leafHash, MerkleTree } from '../../contract/log/merkle.js'
import type { StoredBlob } from '../../contract/records/files.js'
import type { Bytes } from '../../runtime/bytes.js'
import { RegistryError } from '../../runtime/errors.js'
import { closeFile, closeNow, openFile, readFully, statOf } from '../blobs/descriptor.js'
import { leavesOf } from '../blobs/hashing.js'
import type { Healing } from './healing.js'
import type { OpenFile, OpenFiles } from './open-files.js'
import type { Shelf } from './shelf.js'
import { corrupt, missing, type Trees } from './trees.js'
import type { Trust } from './trust.js'
import { type BufferPool, READ_BYTES } from './writing.js'

/** The parts of a content store that reading needs. */
export interface Reading {
  shelf: Shelf
  trust: Trust
  trees: Trees
  healing: Healing
  buffers: BufferPool
  /** For reading parts of large blobs. */
  files: OpenFiles
  source: Bytes['source']
}

/** Blobs up to this size are verified whole when they are opened, so that damage is found before a reply begins. */
const CHECKED_BYTES = 1024 * 1024
/** Blobs up to this size are also read into memory then. */
const BUFFERED_BYTES = 256 * 1024
/** Parts up to this size are read from files that stay open. */
const KEPT_OPEN_BYTES = 1024 * 1024

/**
 * Throws `unavailable` if the store does not hold the blob, and `corrupt` if it is damaged and cannot be healed. `isThorough`: a packed blob
 * is hashed even if it was recently.
 */
export async function openBytes(
  reading: Reading,
  stored: StoredBlob,
  scope: string,
  isThorough = false,
): Promise<Bytes> {
  if (stored.size <= BUFFERED_BYTES)
    return new BufferedBytes(await readWhole(reading, stored, scope, isThorough), reading.source)
  await checkFile(reading, stored, scope)
  return new DiskBytes(reading, stored, scope)
}

/** Like `openBytes`, but without waiting, for a large blob whose file is already open. undefined: `openBytes` is needed. */
export function readyBytes(reading: Reading, stored: StoredBlob, scope: string): Bytes | undefined {
  const isChecked = stored.size > CHECKED_BYTES ? reading.files.has(stored) : reading.files.hasAll(stored)
  return isChecked ? new DiskBytes(reading, stored, scope) : undefined
}

/** A blob in memory. */
export class BufferedBytes implements Bytes {
  readonly source: Bytes['source']
  readonly whole: Uint8Array

  constructor(whole: Uint8Array, source: Bytes['source']) {
    this.whole = whole
    this.source = source
  }

  get size(): number {
    return this.whole.length
  }

  part(start: number, end: number): Uint8Array {
    return this.whole.subarray(start, end)
  }

  async *read(
    range?: { start: number; end: number },
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { start, end } = rangeWithin(this.size, range)
    signal?.throwIfAborted()
    if (start < end) yield this.whole.subarray(start, end)
  }
}

class DiskBytes implements Bytes {
  readonly size: number
  readonly source: Bytes['source']
  readonly #reading: Reading
  readonly #stored: StoredBlob
  readonly #scope: string

  constructor(reading: Reading, stored: StoredBlob, scope: string) {
    this.#reading = reading
    this.#stored = stored
    this.#scope = scope
    this.size = stored.size
    this.source = reading.source
  }

  part(start: number, end: number, into?: Uint8Array): Uint8Array | undefined {
    return this.#reading.files.read(this.#stored, start, end, into)
  }

  async *read(
    range?: { start: number; end: number },
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { start, end } = rangeWithin(this.size, range)
    if (start === end) return
    if (end - start <= KEPT_OPEN_BYTES) return yield* this.#readPart(start, end, signal)
    const descriptor = await openFile(this.#reading.shelf.layout.blob(this.#stored.digest), 'read')
    if (descriptor === undefined) throw missing(this.#stored)
    try {
      yield* this.#chunks(descriptor, start, end, signal)
    } finally {
      await closeFile(descriptor)
    }
  }

  /** Clients that read one part usually read others, so the file stays open. */
  async *#readPart(start: number, end: number, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const file = await this.#reading.files.enter(this.#stored)
    try {
      const bytes =
        end - start <= READ_BYTES && file.isVerified(start, end) ? Buffer.allocUnsafeSlow(end - start) : undefined
      if (bytes && (await readFully(file.descriptor, bytes, start)) === bytes.length) yield bytes
      else yield* this.#chunks(file.descriptor, start, end, signal, file)
    } finally {
      file.leave()
    }
  }

  /**
   * Reads and verifies whole leaves, and returns only the bytes in the range. If there are enough buffers, the next chunk is read while
   * the client receives one.
   */
  async *#chunks(
    descriptor: number,
    start: number,
    end: number,
    signal?: AbortSignal,
    file?: OpenFile,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { trust } = this.#reading
    const check = trust.begin(statOf(descriptor))
    const checkBefore = file?.check
    const first = start - (start % LEAF_BYTES)
    const stop = Math.min(Math.ceil(end / LEAF_BYTES) * LEAF_BYTES, this.size)
    const reader = new AheadReader(this.#reading.buffers, descriptor, first, stop)
    let verifiesAll = first === 0 && stop === this.size
    try {
      for (let at = first; at < stop;) {
        signal?.throwIfAborted()
        const { chunk, filled } = await reader.next()
        if (trust.has(this.#stored.root, statOf(descriptor))) verifiesAll = false
        else await this.#verify(chunk, filled, at, signal)
        if (file && checkBefore) file.note(at, at + chunk.length, checkBefore)
        yield chunk.subarray(Math.max(0, start - at), Math.min(chunk.length, end - at))
        at += chunk.length
      }
    } finally {
      await reader.close()
    }
    if (verifiesAll) trust.add(this.#stored.root, check, statOf(descriptor))
  }

  /** Verifies a chunk and heals it in place. `filled` is less than the chunk's length if the file is too short. */
  async #verify(chunk: Uint8Array, filled: number, at: number, signal?: AbortSignal): Promise<void> {
    const tree = await this.#reading.trees.get(this.#stored)
    for (let offset = 0; offset < chunk.length; offset += LEAF_BYTES) {
      const leaf = chunk.subarray(offset, offset + LEAF_BYTES)
      const index = (at + offset) / LEAF_BYTES
      const right = offset + leaf.length <= filled && Buffer.compare(leafHash(leaf), hashAt(tree.leaves, index)) === 0
      if (!right) leaf.set(await this.#reading.healing.leaf(this.#stored, this.#scope, tree, index, signal))
    }
  }
}

interface Filled {
  chunk: Uint8Array
  /** Number of bytes read: less than the chunk's length if the file is too short. */
  filled: number
}

/** Reads a file in chunks and, if there are enough buffers, one chunk ahead. */
class AheadReader {
  /** undefined for a single chunk, which the consumer may keep, and while many readers share the pool. */
  readonly #buffers: BufferPool | undefined
  readonly #chunkBytes: number
  readonly #descriptor: number
  readonly #stop: number
  #at: number
  /** A buffer that the consumer has finished with. */
  #spare: Uint8Array | undefined
  #given: Uint8Array | undefined
  #reading: Promise<Filled> | undefined

  constructor(buffers: BufferPool, descriptor: number, first: number, stop: number) {
    const isCrowded = buffers.crowded
    this.#chunkBytes = isCrowded ? LEAF_BYTES : READ_BYTES
    this.#buffers = !isCrowded && stop - first > READ_BYTES ? buffers : undefined
    this.#descriptor = descriptor
    this.#at = first
    this.#stop = stop
  }

  /** Must not be called after the last chunk. */
  async next(): Promise<Filled> {
    this.#spare = this.#given
    this.#given = undefined
    const filled = await (this.#reading ?? this.#read())
    this.#given = filled.chunk
    const ahead = this.#at < this.#stop && (this.#spare !== undefined || this.#buffers?.plenty)
    this.#reading = ahead ? this.#read() : undefined
    // The next call reports a failure. Until then it must not count as an unhandled rejection, which would end the process.
    this.#reading?.catch(() => undefined)
    return filled
  }

  /** Must always be called last: it waits for a pending read, during which the descriptor must not be closed. */
  async close(): Promise<void> {
    const unread = await this.#reading?.catch(() => undefined)
    for (const chunk of [this.#spare, this.#given, unread?.chunk]) this.#giveBack(chunk)
  }

  async #read(): Promise<Filled> {
    const [at, length] = [this.#at, Math.min(this.#stop - this.#at, this.#chunkBytes)]
    const buffer = this.#spare ?? this.#buffers?.take() ?? Buffer.allocUnsafeSlow(length)
    this.#spare = undefined
    this.#at += length
    const chunk = buffer.subarray(0, length)
    try {
      return { chunk, filled: await readFully(this.#descriptor, chunk, at) }
    } catch (error) {
      this.#giveBack(buffer)
      throw error
    }
  }

  #giveBack(chunk: Uint8Array | undefined): void {
    if (chunk) this.#buffers?.give(chunk)
  }
}

/** Reads a small blob into memory, verified and if necessary healed. */
async function readWhole(
  reading: Reading,
  stored: StoredBlob,
  scope: string,
  isThorough: boolean,
): Promise<Uint8Array> {
  const bytes = await readChecked(reading, stored, isThorough)
  if (bytes) return bytes
  if (!reading.healing.possible) throw corrupt(stored)
  await reading.healing.whole(stored, scope)
  const healed = await readChecked(reading, stored, isThorough)
  if (!healed) throw corrupt(stored)
  return healed
}

/** undefined: the bytes are damaged. */
async function readChecked(
  { shelf, trust }: Reading,
  stored: StoredBlob,
  isThorough: boolean,
): Promise<Uint8Array | undefined> {
  const packed = await shelf.packs.read(stored, isThorough)
  if (packed instanceof Uint8Array) return packed
  const descriptor = await openFile(shelf.layout.blob(stored.digest), 'read')
  if (descriptor === undefined && packed === 'damaged') return undefined
  if (descriptor === undefined) throw missing(stored)
  try {
    const check = trust.begin(statOf(descriptor))
    if (check.state.size !== stored.size) return undefined
    const bytes = Buffer.allocUnsafeSlow(stored.size)
    if ((await readFully(descriptor, bytes, 0)) < stored.size) return undefined
    if (trust.has(stored.root, statOf(descriptor))) return bytes
    if (!isRoot(new MerkleTree(leavesOf(bytes)).root, stored.root)) return undefined
    trust.add(stored.root, check, statOf(descriptor))
    return bytes
  } finally {
    closeNow(descriptor)
  }
}

/** Ensures that a larger blob's file exists with the right length, and its tree; up to CHECKED_BYTES, also that its bytes are right. */
async function checkFile(reading: Reading, stored: StoredBlob, scope: string): Promise<void> {
  const descriptor = await openFile(reading.shelf.layout.blob(stored.digest), 'read')
  if (descriptor === undefined) throw missing(stored)
  let state: ReturnType<typeof statOf>
  try {
    state = statOf(descriptor)
  } finally {
    closeNow(descriptor)
  }
  if (reading.trust.has(stored.root, state)) return
  if (state.size !== stored.size && !reading.healing.possible) throw corrupt(stored)
  if (state.size !== stored.size) await reading.healing.resize(stored)
  await ensureTree(reading, stored, scope)
  if (stored.size > CHECKED_BYTES) return
  for await (const _ of new DiskBytes(reading, stored, scope).read());
}

async function ensureTree(reading: Reading, stored: StoredBlob, scope: string): Promise<void> {
  try {
    await reading.trees.get(stored)
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind !== 'corrupt' || !reading.healing.possible) throw error
    await reading.healing.whole(stored, scope)
  }
}

/** Throws `range`. */
export function rangeWithin(size: number, range = { start: 0, end: size }): { start: number; end: number } {
  const { start, end } = range
  const inside = Number.isSafeInteger(start) && Number.isSafeInteger(end) && start >= 0 && start <= end && end <= size
  if (!inside) throw new RegistryError('range', `The blob has ${size} bytes`)
  return { start, end }
}
