/**
 * The blobs that a node keeps, within a limit that holds under any load: room is reserved before a transfer starts, by evicting the least
 * recently used blobs that are neither pinned nor being read. Where the disk is smaller than the limit, the cache makes room for everything
 * else that is written there.
 *
 *     <folder>/blobs, packs, …      DiskBlobs
 *     <folder>/recent               the order of last uses (use-order.ts); written once a minute after changes, and at close
 */

import { join } from 'node:path'
import { HASH_BYTES, leafCount } from '../../contract/log/merkle.js'
import type { Digest, RecordedFile, StoredBlob } from '../../contract/records/files.js'
import type { Bytes } from '../../runtime/bytes.js'
import { RegistryError } from '../../runtime/errors.js'
import { isDiskFailure } from '../blobs/descriptor.js'
import type { WriteOptions } from '../blobs/store.js'
import { DiskBlobs, type DiskBlobsOptions } from '../disk/disk.js'
import type { Repair } from '../disk/healing.js'
import type { PartialBlob } from '../disk/partial.js'
import type { PackDamage } from '../packs/damage.js'
import { BlobsByUse } from './by-use.js'
import { InUse } from './in-use.js'
import { spareRoom } from './spare-room.js'
import { BlobUseOrder } from './use-order.js'

export interface CacheOptions extends Omit<DiskBlobsOptions, 'repair'> {
  /** Limit in bytes for blobs and hash trees, including those that are arriving. */
  limit: number
  /** Returns how many more bytes the disk has for the cache. Default: `spareRoom`. */
  spare?: () => number
  /** Called at the start for each damaged pack. What it has lost is fetched again, like any blob that the cache lacks. */
  onPackDamage?: (damage: PackDamage) => void
  /** The cache begins by awaiting its pins, and enforces a lowered limit only afterwards. */
  awaitsPins?: boolean
  /** Called when all pins are known, if the pinned blobs alone exceed the limit. */
  onPinsBeyondLimit?: (usedBytes: number) => void
}

/** A user of the disk that gives up its room before a blob is evicted. */
export interface YieldingUser {
  /** What it takes on the disk, including files that it is removing. */
  bytes(): number
  /** Sees to it that so many bytes become free, if it has them. */
  giveUp(bytes: number): void
}

/** Room for one blob. It ends with `keep` once the blob is stored, or with `release`. */
export interface Reservation {
  /** Size of the blob in bytes. */
  readonly size: number
  keep(stored: StoredBlob): void
  release(): void
}

const SAVE_MS = 60_000
const GIVE_WAY_MS = 5_000
/** This much overhead of packs does not count against the limit, just as the file system's own does not. */
const FREE_OVERHEAD_BYTES = 1024 * 1024
/** A body of unknown size may take this share of the cache. It could otherwise evict everything, and still turn out not to fit. */
const UNSIZED_SHARE = 0.25

export class Cache {
  readonly disk: DiskBlobs
  readonly limit: number
  /** Set by what shares the disk and is worth less than any blob. */
  yielding: YieldingUser | undefined
  #awaitsPins: boolean
  readonly #onPinsBeyondLimit: CacheOptions['onPinsBeyondLimit']
  readonly #spare: () => number
  readonly #lastUses: BlobUseOrder
  readonly #onFault: (error: unknown) => void
  readonly #blobs = new BlobsByUse()
  readonly #pins = new InUse()
  readonly #readers = new InUse()
  readonly #evictions = new Set<Promise<void>>()
  readonly #evicting = new Map<Digest, Promise<void>>()
  #repair: Repair | undefined
  #used = 0
  /** Reserved bytes that are not all on disk yet. */
  #arriving = 0
  /** Bytes of evicted blobs that are still on disk. */
  #evictingBytes = 0
  #evicted = 0
  #changed = false
  readonly #timers: NodeJS.Timeout[] = []

  private constructor(folder: string, options: CacheOptions) {
    this.disk = new DiskBlobs(folder, {
      sync: unsynced,
      ...options,
      repair: async (...damage) => this.#repair?.(...damage),
    })
    this.limit = options.limit
    this.#awaitsPins = options.awaitsPins ?? false
    this.#onPinsBeyondLimit = options.onPinsBeyondLimit
    this.#spare = options.spare ?? (() => spareRoom(folder))
    this.#onFault = options.onFault ?? (() => undefined)
    this.#lastUses = new BlobUseOrder(join(folder, 'recent'), this.#onFault)
  }

  static async open(folder: string, options: CacheOptions): Promise<Cache> {
    const cache = new Cache(folder, options)
    await cache.disk.start()
    for (const damage of cache.disk.damagedPacks) options.onPackDamage?.(damage)
    await cache.disk.acceptDamage().catch(cache.#onFault)
    await cache.#load()
    cache.#timers.push(
      setInterval(() => void cache.#save(), SAVE_MS).unref(),
      setInterval(() => cache.makeSpace(), GIVE_WAY_MS).unref(),
    )
    return cache
  }

  async close(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer)
    await Promise.all(this.#evictions)
    await this.#save()
    await this.disk.close()
  }

  /** Sets the function that replaces damaged bytes. Without one, damage is not repaired. */
  repairWith(repair: Repair): void {
    this.#repair = repair
  }

  /** While not all pins are known, no blob is evicted for another one or for the limit. */
  get awaitsPins(): boolean {
    return this.#awaitsPins
  }

  set awaitsPins(isWaiting: boolean) {
    const hasEnded = this.#awaitsPins && !isWaiting
    this.#awaitsPins = isWaiting
    if (!hasEnded) return
    for (const digest of this.#victims(this.#missing(0)).digests) this.#evict(digest)
    if (this.#used > this.limit) this.#onPinsBeyondLimit?.(this.#used)
  }

  /** Bytes that are occupied or reserved. */
  get used(): number {
    return this.#used
  }

  /** The bytes that blobs can occupy at most, by the limit and by the disk. */
  get capacity(): number {
    return this.#used - this.#missing(0)
  }

  /** The bytes that pinned blobs occupy, as far as they count. */
  pinnedBytes(counts: (digest: Digest) => boolean): number {
    let bytes = 0
    for (const digest of this.#pins.keys())
      if (this.has(digest) && counts(digest)) bytes += bytesOnDisk(this.#blobs.sizeOf(digest) ?? 0)
    return bytes
  }

  /** Number of blobs evicted since the start. */
  get evicted(): number {
    return this.#evicted
  }

  get blobs(): number {
    return this.#blobs.count
  }

  digests(): Iterable<Digest> {
    return this.#blobs.digests()
  }

  has(digest: Digest): boolean {
    return this.#blobs.sizeOf(digest) !== undefined
  }

  /** Returns undefined if the blob is not here. Throws `corrupt` if it is damaged beyond repair; it has then left the cache. */
  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes | undefined> {
    if (!this.has(file.digest)) return undefined
    this.touch(file.digest)
    return this.#readers.during(file.digest, async () => {
      try {
        return this.#readers.guarded(file.digest, await this.disk.open(file, scope))
      } catch (error) {
        this.#forget(file.digest)
        // After a crash, a pack may list a blob that was evicted just before.
        if (error instanceof RegistryError && error.code === 'blob_missing') return undefined
        throw error
      }
    })
  }

  /** Like `open`, but synchronous, for small blobs and those that were opened recently. */
  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    if (!this.has(file.digest)) return undefined
    const bytes = this.disk.ready(file, scope)
    if (bytes) this.touch(file.digest)
    return bytes?.whole ? bytes : bytes && this.#readers.guarded(file.digest, bytes)
  }

  /** Evicts as many bytes as other users of the disk need, or everything that can be evicted. */
  makeSpace(): void {
    this.#claimDisk(0)
    const missing = this.#beyondDisk(0) - (this.yielding?.bytes() ?? 0)
    if (missing > 0) for (const digest of this.#victims(missing).digests) this.#evict(digest)
  }

  /** True if there could be room for a blob of this size. */
  fits(size: number): boolean {
    const missing = this.#missing(bytesOnDisk(size))
    return this.awaitsPins ? missing <= 0 : this.#victims(missing).isEnough
  }

  /**
   * Returns undefined if there cannot be room: the blob is larger than the limit or the disk, or too much is pinned, being read or
   * arriving.
   */
  reserve(size: number): Reservation | undefined {
    return this.#reserve(size)
  }

  /** `growTo` returns false if there cannot be room for that size. */
  #reserve(size: number): (Reservation & { growTo(size: number): boolean }) | undefined {
    let bytes = 0
    const growTo = (larger: number): boolean => {
      const more = bytesOnDisk(larger) - bytes
      if ((this.awaitsPins && this.#missing(more) > 0) || !this.#makeRoom(more)) return false
      bytes += more
      this.#used += more
      this.#arriving += more
      return true
    }
    if (!growTo(size)) return undefined
    let open = true
    const end = (): boolean => {
      const was = open
      open = false
      if (was) this.#arriving -= bytes
      return was
    }
    return {
      size,
      growTo,
      keep: (stored) => {
        if (!end()) return
        if (!this.#blobs.add(stored.digest, stored.size)) this.#used -= bytes
        this.#changed = true
      },
      release: () => {
        if (end()) this.#used -= bytes
      },
    }
  }

  /** Creates the partial file for a transfer. Reserve room first. */
  async partial(stored: StoredBlob): Promise<PartialBlob> {
    await this.#evicting.get(stored.digest)
    return this.disk.partial(stored)
  }

  /** Keeps a small verified blob if there is room. */
  async keep(stored: StoredBlob, bytes: Uint8Array): Promise<void> {
    if (this.has(stored.digest)) return
    const room = this.reserve(stored.size)
    try {
      await this.#evicting.get(stored.digest)
      if (!room) return
      await this.disk.put(stored.digest, bytes)
      room.keep(stored)
    } finally {
      room?.release()
    }
  }

  /** Reads a body to its end. It is kept if its size is known or it `mayGrow`, there is room, and the disk accepts writes. */
  async take(
    body: AsyncGenerator<Uint8Array, void, undefined>,
    options: Pick<WriteOptions, 'size' | 'onWriting' | 'expected'> & { mayGrow?: boolean },
  ): Promise<void> {
    const { size, onWriting, expected, mayGrow } = options
    const limit = size ?? UNSIZED_SHARE * this.limit
    const room = size !== undefined || mayGrow ? this.#reserve(size ?? 0) : undefined
    const noRoom = new Error('The cache has no room for this body')
    let latest: Promise<IteratorResult<Uint8Array>> | undefined
    let read = 0
    const next = async () => {
      latest = body.next()
      const chunk = await latest
      read += chunk.value?.length ?? 0
      if (size === undefined && (read > limit || !room?.growTo(read))) throw noRoom
      return chunk
    }
    // A failing disk must not end the body, so this iterator has no `return`.
    const unended = { [Symbol.asyncIterator]: () => ({ next }) }
    try {
      if (expected) await this.#evicting.get(expected.digest)
      room?.keep(await this.disk.write(unended, { limit, onWriting, ...(expected && { expected }) }))
    } catch (error) {
      if (error !== noRoom && !isDiskFailure(error)) throw error
      // The body may write to a disk itself, and its own failure must not pass for its end.
      await latest
    } finally {
      room?.release()
    }
    for await (const _ of body);
  }

  /** Removes a blob, whether it is in use or not. Resolves when it is deleted. */
  async remove(digest: Digest): Promise<void> {
    this.#forget(digest)
    await this.#evicting.get(digest)
  }

  /** Makes the blob the last one to be evicted. */
  touch(digest: Digest): void {
    if (this.#blobs.touch(digest)) this.#changed = true
  }

  /** Prevents the blob from being evicted. Pins are counted, may precede the blob, and do not survive a restart. */
  pin(digest: Digest): void {
    this.#pins.hold(digest)
  }

  unpin(digest: Digest): void {
    this.#pins.release(digest)
  }

  /** Evicts until `bytes` fit. Evicts nothing if they cannot fit at all. */
  #makeRoom(bytes: number): boolean {
    const { digests, isEnough } = this.#victims(this.#missing(bytes))
    if (!isEnough) return false
    this.#claimDisk(this.#arriving + bytes)
    for (const digest of digests) this.#evict(digest)
    return true
  }

  #claimDisk(bytes: number): void {
    if (this.yielding?.bytes()) this.yielding.giveUp(this.#beyondDisk(bytes))
  }

  #beyondDisk(bytes: number): number {
    return bytes - this.#spare() - this.#evictingBytes
  }

  /** Number of bytes that must be evicted to make room for `bytes`. */
  #missing(bytes: number): number {
    const beyondLimit = this.#used + Math.max(0, this.disk.overheadBytes - FREE_OVERHEAD_BYTES) + bytes - this.limit
    return Math.max(beyondLimit, this.#beyondDisk(this.#arriving + bytes) - (this.yielding?.bytes() ?? 0))
  }

  /** The least recently used blobs that add up to `bytes`, or all that can be evicted. */
  #victims(bytes: number): { digests: Digest[]; isEnough: boolean } {
    const digests: Digest[] = []
    const pinned: Digest[] = []
    let missing = bytes
    for (const [digest, size] of this.#blobs.inOrder()) {
      if (missing <= 0) break
      if (this.#pins.has(digest)) pinned.push(digest)
      else if (!this.#readers.has(digest)) {
        digests.push(digest)
        missing -= bytesOnDisk(size)
      }
    }
    // Pinned blobs that nobody reads would gather at the front, and every eviction would have to pass them all.
    if (missing <= 0) for (const digest of pinned) this.#blobs.touch(digest)
    return { digests, isEnough: missing <= 0 }
  }

  #evict(digest: Digest): void {
    this.#evicted++
    this.#forget(digest)
  }

  /** Frees the blob's room at once; the disk has it back shortly after. */
  #forget(digest: Digest): void {
    const size = this.#blobs.sizeOf(digest)
    if (size === undefined) return
    const bytes = bytesOnDisk(size)
    this.#blobs.delete(digest)
    this.#used -= bytes
    this.#evictingBytes += bytes
    this.#changed = true
    const deletion = this.disk
      .delete(digest)
      .then(() => undefined, this.#onFault)
      .finally(() => {
        if (this.#evicting.get(digest) === deletion) this.#evicting.delete(digest)
      })
    const eviction = deletion
      .then(() => this.disk.compact())
      .catch(this.#onFault)
      .finally(() => {
        this.#evictingBytes -= bytes
        this.#evictions.delete(eviction)
      })
    this.#evictions.add(eviction)
    this.#evicting.set(digest, deletion)
  }

  /** Loads the blobs on disk in the order of last use, unknown ones after the others, and evicts what exceeds the limit. */
  async #load(): Promise<void> {
    for await (const { digest, size } of this.disk.list())
      if (this.#blobs.add(digest, size)) this.#used += bytesOnDisk(size)
    let unknown = this.#blobs.count
    await this.#lastUses.read((digest) => {
      if (this.#blobs.touch(digest)) unknown--
    })
    // The blobs that the file does not name have stayed at the front.
    for (; unknown > 0; unknown--) {
      const [oldest] = this.#blobs.inOrder()
      if (oldest) this.#blobs.touch(oldest[0])
    }
    if (!this.#awaitsPins) this.#makeRoom(0)
    this.makeSpace()
    await Promise.all(this.#evictions)
  }

  async #save(): Promise<void> {
    if (!this.#changed) return
    this.#changed = false
    await this.#lastUses.save(this.#blobs.snapshot())
  }
}

/** Writes are not synced: bytes lost in a power failure are detected when they are read, and fetched again. */
function unsynced(): Promise<void> {
  return Promise.resolve()
}

export function bytesOnDisk(size: number): number {
  return size + leafCount(size) * HASH_BYTES
}
