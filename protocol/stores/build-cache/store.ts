/**
 * The entries of all build caches of one machine, within one budget. The store keeps what it is given, and returns it unchanged or not at
 * all. It does not judge who may write or which entries still count (registry/build-cache/entries.ts). An entry takes about 45 bytes of memory.
 */

import { createHash, hash } from 'node:crypto'
import { statSync } from 'node:fs'
import type { SignedJson } from '../../contract/trust/signed.js'
import { type EntryHead, type EntryPlace, PROTECTED_SPACE } from '../../contract/wire/cache-entries.js'
import { RegistryError } from '../../runtime/errors.js'
import { lru } from '../../runtime/lru.js'
import { pace } from '../../runtime/reading/pace.js'
import { BlockingReads } from '../blobs/blocking-reads.js'
import { isDiskFailure, isUnreadable } from '../blobs/descriptor.js'
import { largeBody, RecordWriter } from './large-record.js'
import { decodeEnding, encodeEnding, LONGEST_ENDING, type RecordEnding } from './record.js'
import { FINGERPRINT_BYTES, SMALL_RECORD } from './segment.js'
import type { CacheShelf } from './shelf.js'
import { positionOf, type SegmentRow, Shelves } from './shelves.js'

export type EntryBody = Uint8Array | (AsyncIterable<Uint8Array> & { size: number })

export interface StoredEntry extends RecordEnding {
  /** undefined: the entry was damaged, and is gone now. */
  open(): Promise<EntryBody | undefined>
  /** Keeps the entry from being evicted soon. */
  touch(): void
  remove(): void
}

type ListedEntry = Pick<StoredEntry, 'head' | 'remove'>

export interface ArrivingEntry extends EntryPlace {
  cache: string
  body: AsyncIterable<Uint8Array>
  /** The size, if it is known beforehand. */
  size: number | undefined
  /** Returns the head once the body is known, or throws to refuse it. `beginning`: the first block of the body, or a part of it. */
  headOf(size: number, digest: string, beginning: Uint8Array): SignedJson
  /** Otherwise an entry that is in the same place stays. */
  replaces: boolean
}

/** One entry may take this share of the room. */
const LARGEST_SHARE = 1 / 4
/** This many large files count as verified for this long, unless they change. Their bytes are still in the system's memory then. */
const [VERIFIED_FILES, VERIFIED_MS] = [2000, 60_000]
/** Tools would not wait for the first byte of a larger file. */
const LARGEST_READ_TWICE = 256 * 1024 * 1024

export class CacheStore {
  readonly shelves: Shelves
  /** Why the last write failed; undefined after one that succeeded. */
  #diskProblem: string | undefined
  readonly #reads = new BlockingReads()
  /** The time of change that a large file had when it was verified. */
  readonly #verified = lru<number>(VERIFIED_FILES, VERIFIED_MS)
  readonly #renewing = new Set<string>()

  constructor(folder: string, budget: number) {
    this.shelves = new Shelves(folder, budget)
  }

  /** Why nothing is stored at the moment, as a sentence. */
  get problem(): string | undefined {
    return this.shelves.limit === 0 ? 'The disk is nearly full' : this.#diskProblem
  }

  hasRoomFor(size: number): boolean {
    return size < this.shelves.limit * LARGEST_SHARE
  }

  async find(cache: string, place: EntryPlace): Promise<StoredEntry | undefined> {
    const shelf = this.#shelfOf(cache, place)
    const row = this.shelves.row(shelf, fingerprintOf(cache, place))
    const entry = row && (await this.#read(shelf, row))
    if (!entry || (entry.head.name === place.name && entry.head.space === place.space)) return entry
    return void entry.remove()
  }

  /** The entries of a shelf below a position, the newest first. */
  async *before(shelf: CacheShelf, position: number): AsyncGenerator<[position: number, entry: ListedEntry], void> {
    for (const pack of shelf.segments.toReversed()) {
      const rows = Math.min(pack.count, position - positionOf({ pack, ordinal: 0 }))
      for (let ordinal = rows - 1; ordinal >= 0; ordinal--) {
        const entry = this.shelves.has({ pack, ordinal }) && (await this.#read(shelf, { pack, ordinal }, true))
        if (entry) yield [positionOf({ pack, ordinal }), entry]
        if (pace.isDue) await pace.rest()
      }
    }
  }

  /** The position behind the newest entry. */
  end({ segments }: CacheShelf): number {
    const pack = segments.at(-1)
    return pack ? positionOf({ pack, ordinal: pack.count }) : 0
  }

  /** Reads the body to its end in any case. Returns false if there was no room, or the disk failed. */
  async put(entry: ArrivingEntry): Promise<boolean> {
    const { shelves } = this
    const shelf = this.#shelfOf(entry.cache, entry)
    let [address, reserved, isStored] = [0, 0, false]
    const writer = new RecordWriter((bytes) => {
      shelves.makeRoom(shelf, bytes)
      shelf.arriving += bytes
      reserved += bytes
      address ||= shelves.newAddress(shelf)
      return shelf.largeFile(address)
    })
    try {
      const ending = await this.#receive(entry, writer)
      if (!ending) return false
      await writer.add(ending)
      const fingerprint = fingerprintOf(entry.cache, entry)
      const takesPlace = () => this.#clearPlace(shelf, fingerprint, entry.replaces)
      if (writer.length <= SMALL_RECORD) await this.#append(shelf, fingerprint, writer.gathered, takesPlace)
      else {
        await writer.flush()
        if (takesPlace()) {
          shelves.addRow(shelves.newest(shelf), fingerprint, address, writer.length)
          isStored = true
        }
      }
      this.#diskProblem = undefined
      return true
    } catch (error) {
      return this.#gaveUp(error)
    } finally {
      shelf.arriving -= reserved
      if (address > 0 && !isStored) shelves.removeFiles([shelf.largeFile(address)], reserved)
      writer.close()
    }
  }

  /** Returns the ending of the record; undefined: the body was not kept. */
  async #receive(entry: ArrivingEntry, writer: RecordWriter): Promise<Buffer | undefined> {
    const digest = createHash('sha256')
    let isKept = this.hasRoomFor(entry.size ?? 0)
    for await (const chunk of entry.body) {
      isKept &&= this.hasRoomFor(writer.length + chunk.length)
      if (!isKept) continue
      digest.update(chunk)
      await writer.add(chunk).catch((error: unknown) => {
        isKept = this.#gaveUp(error)
      })
    }
    return isKept ? encodeEnding(entry.headOf(writer.length, digest.digest('hex'), writer.beginning)) : undefined
  }

  /** `takesPlace` is asked when the record is on the disk, and must clear the place of the entry if it returns true. */
  async #append(shelf: CacheShelf, fingerprint: string, record: Buffer, takesPlace: () => boolean): Promise<void> {
    this.shelves.makeRoom(shelf, record.length)
    const segment = this.shelves.newest(shelf)
    await segment.append(record, (address) => {
      if (takesPlace()) this.shelves.addRow(segment, fingerprint, address, record.length)
    })
  }

  #clearPlace(shelf: CacheShelf, fingerprint: string, replaces: boolean): boolean {
    const row = this.shelves.row(shelf, fingerprint)
    if (row && replaces) this.shelves.remove(shelf, row)
    return !row || replaces
  }

  /** Throws every error but the lack of room and a failure of the disk. */
  #gaveUp(error: unknown): false {
    if (!(error instanceof RegistryError) || !(error.kind === 'over_quota' || isDiskFailure(error))) throw error
    if (error.kind === 'over_quota') return false
    this.#diskProblem = error.code === 'disk_full' ? 'The disk is full' : 'The disk takes no writes'
    // A quota can be used up although the disk reports free room.
    if (error.code === 'disk_full') this.shelves.shrinkTo(this.shelves.bytes - 1)
    return false
  }

  /** `isListing`: the entry will be neither opened nor touched, so its ending suffices. */
  async #read(shelf: CacheShelf, row: SegmentRow, isListing = false): Promise<StoredEntry | undefined> {
    const { pack: segment, ordinal } = row
    const [address, length] = [segment.address(ordinal), segment.length(ordinal)]
    const isSmall = length <= SMALL_RECORD
    const path = isSmall ? segment.paths.small : shelf.largeFile(address)
    const wanted = isSmall && !isListing ? length : Math.min(length, LONGEST_ENDING)
    const bytes = await this.#bytes(path, (isSmall ? address : 0) + length - wanted, wanted)
    const remove = () => this.shelves.remove(shelf, row)
    // The entry stays if the disk is only busy, as with too many open files.
    if (!bytes) return undefined
    const ending = decodeEnding(bytes)
    if (ending?.head.cache !== shelf.cache) return void remove()
    const { head, signed } = ending
    const open = async () => {
      const body = isSmall ? bytes.subarray(0, head.size) : await this.#openLarge(path, head, remove)
      return body instanceof Uint8Array && hash('sha256', body) !== head.digest ? void remove() : body
    }
    return { head, signed, open, remove, touch: () => this.#touch(shelf, row, head, bytes) }
  }

  async #bytes(path: string, position: number, length: number): Promise<Buffer | undefined> {
    const { descriptors } = this.shelves
    try {
      const now = this.#reads.run(() => descriptors.readNow(path, position, length))
      return now ? Buffer.from(now.buffer, now.byteOffset, length) : await descriptors.read(path, position, length)
    } catch (error) {
      return isUnreadable(error) ? Buffer.of() : undefined
    }
  }

  /** A file is verified before it is sent, because damage that is found while the reply is under way can only cut the connection. */
  async #openLarge(path: string, { size, digest }: EntryHead, remove: () => void): Promise<EntryBody | undefined> {
    async function* chunks(proof: Parameters<typeof largeBody>[2]): AsyncGenerator<Uint8Array, void> {
      try {
        yield* largeBody(path, size, proof)
      } catch (error) {
        if (!isDiskFailure(error) || isUnreadable(error)) remove()
        throw error
      }
    }
    if (size > LARGEST_READ_TWICE) return { size, [Symbol.asyncIterator]: () => chunks({ digest }) }
    try {
      const { ctimeMs } = statSync(path)
      if (this.#verified.get(path) !== ctimeMs) {
        for await (const _ of chunks({ digest }));
        this.#verified.set(path, ctimeMs)
      }
      return { size, [Symbol.asyncIterator]: () => chunks({ ctimeMs }) }
    } catch {
      return undefined
    }
  }

  /** Gives an entry in the older half of its shelf a new row. `bytes`: the record, if it is small. */
  #touch(shelf: CacheShelf, row: SegmentRow, head: EntryHead, bytes: Buffer): void {
    const { shelves } = this
    const { pack: segment, ordinal } = row
    const middle = shelf.segments[shelf.segments.length >> 1]
    if (!middle || segment.number >= middle.number || !shelves.isNearlyFull || !shelves.has(row)) return
    const fingerprint = fingerprintOf(head.cache, head)
    if (this.#renewing.has(fingerprint)) return
    this.#renewing.add(fingerprint)
    const [address, length] = [segment.address(ordinal), segment.length(ordinal)]
    const renew = async () => {
      // The old row may be evicted meanwhile, but an entry that was removed or replaced must not return.
      const takesPlace = () => segment.isLive(ordinal) && this.#clearPlace(shelf, fingerprint, shelves.has(row))
      if (length <= SMALL_RECORD) return this.#append(shelf, fingerprint, bytes, takesPlace)
      const newest = shelves.newest(shelf)
      shelves.addRow(newest, fingerprint, address, length)
      segment.clearRow(ordinal)
    }
    void renew()
      .catch(() => undefined)
      .finally(() => this.#renewing.delete(fingerprint))
  }

  #shelfOf(cache: string, { space }: EntryPlace): CacheShelf {
    return this.shelves.of(cache, space === PROTECTED_SPACE)
  }
}

function fingerprintOf(cache: string, { space, name }: EntryPlace): string {
  return hash('sha256', `${cache} ${space} ${name}`).slice(0, 2 * FINGERPRINT_BYTES)
}
