/**
 * Reads of blobs in a bucket through a cache on the local disk. All readers of a blob that is not in the cache share its way there. A blob
 * for which the cache has no room is passed on from the bucket, verified as well.
 */

import type { Digest, RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isDiskFailure } from '../../../protocol/stores/blobs/descriptor.js'
import type { HashedBlob } from '../../../protocol/stores/blobs/hashing.js'
import type { Cache } from '../../../protocol/stores/cache/cache.js'
import { BufferedBytes, rangeWithin } from '../../../protocol/stores/disk/disk-bytes.js'
import type { PartialBlob } from '../../../protocol/stores/disk/partial.js'
import { Download } from './download.js'
import { partsOf } from './keys.js'
import { PART_BYTES, type PartFiles } from './part-files.js'
import type { BlobPlaces } from './places.js'
import { type BlobReader, type ReadableBlob, refuseOtherSize } from './reader.js'

export interface CachedReadsParts {
  cache: Cache
  files: PartFiles
  places: BlobPlaces
  reader: BlobReader
  /** Makes signed URLs of objects. undefined: clients are not sent to the bucket. */
  link: ((key: string, headers: Readonly<Record<string, string>>) => Promise<string>) | undefined
  /** Receives errors of the cache's disk. They only cost time. */
  onFault: (error: unknown) => void
}

type ReadRange = (start: number, end: number, signal?: AbortSignal) => AsyncIterable<Uint8Array>

/** Blobs up to this size are written to the cache without leaf hashes. */
const SMALL_BYTES = 256 * 1024

export class CachedReads {
  readonly #parts: CachedReadsParts
  readonly #opening = new Map<Digest, Promise<Bytes>>()
  readonly #starting = new Map<Digest, Promise<Download | undefined>>()
  readonly #downloads = new Map<Digest, Download>()

  constructor(parts: CachedReadsParts) {
    this.#parts = parts
    parts.cache.repairWith((stored, scope, start, end, signal) => this.#again(stored, scope, start, end, signal))
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#opening.values(), ...this.#starting.values()])
    await Promise.all([...this.#downloads.values()].map((download) => download.close()))
  }

  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    const cached = await this.#cached(file, scope)
    if (cached) return cached
    const running = this.#opening.get(file.digest)
    if (running) return running
    const opening = this.#open(file, scope).finally(() => this.#opening.delete(file.digest))
    this.#opening.set(file.digest, opening)
    return opening
  }

  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    return this.#parts.cache.ready(file, scope)
  }

  async leaves(stored: StoredBlob): Promise<Uint8Array> {
    const { cache, files, reader } = this.#parts
    if (cache.has(stored.digest)) return cache.disk.leaves(stored)
    const blob = await this.find(stored, '')
    if (blob.placed.parts) return reader.leaves(blob)
    // All bytes are needed to compute the hashes, and whoever asks for the hashes wants the bytes next.
    return files.inMemory(async (memory) => {
      const { bytes, leaves } = await reader.whole(blob, memory)
      await this.keep({ stored, leaves }, bytes)
      return leaves
    })
  }

  /** Throws `unavailable` if the bucket does not have the blob. */
  async find(stored: StoredBlob, scope: string): Promise<ReadableBlob> {
    const placed = await this.#parts.places.find(stored.digest)
    refuseOtherSize(stored, placed)
    return { stored, placed, scope }
  }

  /** Keeps a verified blob in the cache if there is room. */
  async keep({ stored, leaves }: HashedBlob, bytes: Uint8Array): Promise<void> {
    const { cache, onFault } = this.#parts
    if (cache.has(stored.digest)) return
    try {
      if (stored.size <= SMALL_BYTES) return await cache.keep(stored, bytes)
      const room = cache.reserve(stored.size)
      try {
        const partial = room && (await cache.partial(stored))
        if (partial) await fill(partial, bytes, leaves)
        room?.keep(stored)
      } finally {
        room?.release()
      }
    } catch (error) {
      onFault(error)
    }
  }

  async #open(file: StoredBlob, scope: string): Promise<Bytes> {
    const blob = await this.find(file, scope)
    return blob.placed.parts ? this.#large(blob) : this.#whole(blob)
  }

  async #whole(blob: ReadableBlob): Promise<Bytes> {
    const { stored, scope } = blob
    return this.#parts.files.inMemory(async (memory) => {
      const { bytes, leaves } = await this.#parts.reader.whole(blob, memory)
      await this.keep({ stored, leaves }, bytes)
      return (await this.#cached(stored, scope)) ?? new BufferedBytes(Uint8Array.from(bytes), 'primary')
    })
  }

  /** Each read takes the best way at its time. */
  async #large(blob: ReadableBlob): Promise<Bytes> {
    const { size } = blob.stored
    // Fails here if nothing can be verified, before a reply begins.
    const leaves = await this.#parts.reader.leaves(blob)
    const way = () => this.#way(blob, leaves)
    const direct: ReadRange = (start, end, signal) => this.#parts.reader.read(blob, { start, end }, signal)
    const [object, ...others] = partsOf(blob.placed)
    // Small blobs have parts, too, if they were uploaded in several requests.
    const link = size > PART_BYTES ? this.#parts.link : undefined
    return {
      size,
      source: 'primary',
      ...(link && object && others.length === 0 && { link: (headers) => link(object.key, headers) }),
      read: async function* (range, signal) {
        const { start, end } = rangeWithin(size, range)
        let at = start
        try {
          if (start < end)
            for await (const chunk of (await way())(start, end, signal)) {
              yield chunk
              at += chunk.length
            }
        } catch (error) {
          if (!isDiskFailure(error)) throw error
          yield* direct(at, end, signal)
        }
      },
    }
  }

  async #way(blob: ReadableBlob, leaves: Uint8Array): Promise<ReadRange> {
    const cached = await this.#cached(blob.stored, blob.scope)
    if (cached) return (start, end, signal) => cached.read({ start, end }, signal)
    const download = await this.#download(blob, leaves)
    if (download) return (...range) => download.read(...range)
    return (start, end, signal) => this.#parts.reader.read(blob, { start, end }, signal)
  }

  /** undefined: the cache has no room for the blob, or its disk accepts no writes. */
  async #download(blob: ReadableBlob, leaves: Uint8Array): Promise<Download | undefined> {
    const { digest } = blob.stored
    const running = this.#downloads.get(digest)
    if (running?.isOpen) return running
    const starting =
      this.#starting.get(digest) ?? this.#start(blob, leaves).finally(() => this.#starting.delete(digest))
    this.#starting.set(digest, starting)
    return starting
  }

  async #start(blob: ReadableBlob, leaves: Uint8Array): Promise<Download | undefined> {
    const { cache, files, reader, onFault } = this.#parts
    const { stored } = blob
    const room = cache.reserve(stored.size)
    if (!room) return undefined
    const partial = await cache.partial(stored).catch(onFault)
    if (!partial) {
      room.release()
      return undefined
    }
    const download = new Download({
      stored,
      partial,
      leaves,
      fetch: (start, length, use) =>
        files.inMemory(async (memory) => {
          const bytes = memory.subarray(0, length)
          await reader.fill(blob, leaves, start, bytes)
          await use(bytes)
        }),
      onEnd: (isComplete) => {
        if (isComplete) room.keep(stored)
        else room.release()
        if (this.#downloads.get(stored.digest) === download) this.#downloads.delete(stored.digest)
      },
    })
    this.#downloads.set(stored.digest, download)
    return download
  }

  /** A blob that was damaged beyond repair has left the cache and is fetched again. */
  async #cached(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes | undefined> {
    try {
      return await this.#parts.cache.open(file, scope)
    } catch (error) {
      if (error instanceof RegistryError && (error.kind === 'corrupt' || error.kind === 'unavailable')) return undefined
      throw error
    }
  }

  /** Replaces damaged bytes in the cache. */
  async #again(
    stored: StoredBlob,
    scope: string,
    start: number,
    end: number,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const blob = await this.find(stored, scope)
    const bytes = new Uint8Array(end - start)
    await this.#parts.reader.fill(blob, await this.#parts.reader.leaves(blob), start, bytes, signal)
    return bytes
  }
}

async function fill(partial: PartialBlob, bytes: Uint8Array, leaves: Uint8Array): Promise<void> {
  try {
    partial.learn(leaves)
    await partial.write(0, bytes, leaves)
    await partial.complete()
  } finally {
    await partial.close()
  }
}
