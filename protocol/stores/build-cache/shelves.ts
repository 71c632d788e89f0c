/**
 * The rows of all caches of a machine, and the room that they take. Nothing here reads a record. Room is made by evicting the oldest segment
 * of the heaviest shelf. An entry that is used gets a new row before its segment goes (store.ts), so the least recently used entries go first.
 */

import { mkdirSync, statfsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { RegistryError } from '../../runtime/errors.js'
import { diskError, removeFile } from '../blobs/descriptor.js'
import type { YieldingUser } from '../cache/cache.js'
import { PackDescriptors } from '../packs/descriptors.js'
import { type PackedRecord, RecordIndex } from '../packs/record-index.js'
import { MOST_ROWS, Segment, SMALL_RECORD } from './segment.js'
import { CacheShelf } from './shelf.js'

export type SegmentRow = PackedRecord<Segment>

/** A full store has about this many segments, and loses one at a time. */
const SEGMENTS = 128
/** A store that is less full evicts nothing soon. */
const NEARLY_FULL = 0.7
/** The store leaves this many bytes of the disk free for packages and records, or this share of a small disk. */
const [FREE_BYTES, FREE_SHARE] = [1024 ** 3, 1 / 3]
/** Segments are numbered by the seconds since then, at least, so that a number does not return after its segment was removed. */
const NUMBERED_SINCE_MS = Date.UTC(2026, 0)

export class Shelves {
  readonly descriptors = new PackDescriptors()
  readonly #root: string
  readonly #budget: number
  readonly #shelves = new Map<string, CacheShelf>()
  readonly #segments = new Map<number, Segment>()
  readonly #index = new RecordIndex(this.#segments)
  readonly #removals = new Set<Promise<void>>()
  /** Bytes of files that are being removed. */
  #leavingBytes = 0
  /** What the disk allows, as it was last measured. */
  #diskLimit = Number.POSITIVE_INFINITY
  #lastSegment = 0
  #lastAddress = 0
  #isClosed = false

  constructor(root: string, budget: number) {
    this.#root = root
    this.#budget = budget
  }

  get all(): CacheShelf[] {
    return [...this.#shelves.values()]
  }

  get bytes(): number {
    return this.#sum('bytes')
  }

  /** The budget, or less if the disk is short of room. */
  get limit(): number {
    return Math.max(0, Math.min(this.#budget, this.#diskLimit))
  }

  /** The entries as the cache of packages sees them, which takes their room before it evicts anything of its own. */
  readonly yielding: YieldingUser = {
    bytes: () => this.bytes + this.#leavingBytes,
    giveUp: (bytes) => void this.shrinkTo(this.bytes + this.#leavingBytes - bytes),
  }

  get isNearlyFull(): boolean {
    return this.#sum('charge') >= this.#budget * NEARLY_FULL || this.bytes >= this.limit * NEARLY_FULL
  }

  async load(): Promise<void> {
    const folders = await readdir(this.#root, { withFileTypes: true }).catch(() => [])
    for (const { name } of folders.filter((one) => one.isDirectory()))
      for (const shelf of [this.of(name, true), this.of(name, false)])
        this.#lastAddress = Math.max(this.#lastAddress, await shelf.load())
    const segments = this.all.flatMap((shelf) => shelf.segments)
    this.#index.expect(segments.reduce((sum, { entries }) => sum + entries, 0))
    for (const segment of segments) {
      this.#segments.set(segment.number, segment)
      this.#lastSegment = Math.max(this.#lastSegment, segment.number)
      for (let at = 0; at < segment.count; at++) this.#index.add(segment, segment.fingerprint(at), at)
      await new Promise(setImmediate)
    }
    this.measureDisk()
  }

  of(cache: string, isProtected: boolean): CacheShelf {
    const key = `${Number(isProtected)}${cache}`
    const known = this.#shelves.get(key)
    if (known) return known
    const shelf = new CacheShelf(this.#root, cache, isProtected)
    this.#shelves.set(key, shelf)
    return shelf
  }

  /** `fingerprint`: in hexadecimal. */
  row(shelf: CacheShelf, fingerprint: string): SegmentRow | undefined {
    return this.#index
      .find(fingerprint)
      .find(
        ({ pack, ordinal }) =>
          pack.folder === shelf.folder && pack.fingerprint(ordinal).toString('hex') === fingerprint,
      )
  }

  /** Whether the row's entry is still there. */
  has({ pack, ordinal }: SegmentRow): boolean {
    return this.#segments.has(pack.number) && pack.isLive(ordinal)
  }

  /** The segment that takes the shelf's new entries. */
  newest(shelf: CacheShelf): Segment {
    const last = shelf.segments.at(-1)
    if (last && !last.isSealed && last.charge < this.limit / SEGMENTS) return last
    if (this.#isClosed) throw diskError(undefined)
    last?.seal()
    this.#makeFolder(shelf)
    this.#lastSegment = Math.max(this.#lastSegment + 1, Math.floor((Date.now() - NUMBERED_SINCE_MS) / 1000))
    const segment = new Segment(shelf.folder, this.#lastSegment)
    this.#segments.set(segment.number, segment)
    shelf.segments.push(segment)
    this.measureDisk()
    return segment
  }

  /** Reserves the address of a large record. */
  newAddress(shelf: CacheShelf): number {
    if (shelf.segments.length === 0) this.#makeFolder(shelf)
    return ++this.#lastAddress
  }

  /** Throws `unavailable`. */
  addRow(segment: Segment, fingerprint: string, address: number, length: number): void {
    const bytes = Buffer.from(fingerprint, 'hex')
    this.#index.add(segment, bytes, segment.addRow(bytes, address, length))
  }

  remove(shelf: CacheShelf, row: SegmentRow): void {
    if (!this.has(row)) return
    const { pack: segment, ordinal } = row
    const length = segment.length(ordinal)
    segment.clearRow(ordinal)
    if (length > SMALL_RECORD) this.removeFiles([shelf.largeFile(segment.address(ordinal))], length)
    if (segment.entries === 0 && segment.isSealed) this.#evict(shelf, segment)
  }

  removeAll(shelf: CacheShelf): void {
    for (const segment of [...shelf.segments]) this.#evict(shelf, segment)
  }

  /** Evicts until so many more bytes fit on the shelf. Throws `over_quota` if they cannot. */
  makeRoom(shelf: CacheShelf, bytes: number): void {
    shelf.arriving += bytes
    const fits = this.shrinkTo(this.limit, shelf)
    shelf.arriving -= bytes
    if (!fits) throw new RegistryError('over_quota', 'The build caches of this machine have no room for the entry')
  }

  /** Whether the shelf's new entries would soon evict its old ones. */
  isFull(shelf: CacheShelf): boolean {
    return this.isNearlyFull && this.all.every(({ weight }) => weight <= shelf.weight)
  }

  /** Returns false if `asking` has more than its share, and nothing left to evict. */
  shrinkTo(bytes: number, asking?: CacheShelf): boolean {
    while (this.bytes > bytes || this.#sum('charge') > this.#budget) {
      const [heaviest] = this.all.filter((one) => one.segments[0] || one === asking).sort((a, b) => b.weight - a.weight)
      const oldest = heaviest?.segments[0]
      if (!heaviest || !oldest) return false
      this.#evict(heaviest, oldest)
    }
    return true
  }

  /** Evicts if others have filled the disk. */
  measureDisk(): void {
    try {
      const { bavail, blocks, bsize } = statfsSync(this.#root)
      const spare = bavail * bsize + this.#leavingBytes - Math.min(FREE_BYTES, blocks * bsize * FREE_SHARE)
      this.#diskLimit = this.bytes + spare
    } catch {
      // The folder does not exist before the first entry, and some disks do not report their size.
    }
  }

  removeFiles(paths: readonly string[], bytes: number): void {
    for (const path of paths) this.descriptors.forget(path)
    this.#leavingBytes += bytes
    const removal = (async () => {
      // What cannot be removed now is removed at the next start.
      for (const path of paths) await removeFile(path).catch(() => undefined)
      this.#leavingBytes -= bytes
    })().finally(() => this.#removals.delete(removal))
    this.#removals.add(removal)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const segment of this.#segments.values()) segment.seal()
    this.descriptors.close()
    await Promise.all(this.#removals)
  }

  #sum(what: 'bytes' | 'charge'): number {
    let sum = 0
    for (const shelf of this.#shelves.values()) sum += shelf[what]
    return sum
  }

  #evict(shelf: CacheShelf, segment: Segment): void {
    shelf.segments.splice(shelf.segments.indexOf(segment), 1)
    this.#segments.delete(segment.number)
    segment.seal()
    const large = [...segment.largeFiles()].map((address) => shelf.largeFile(address))
    this.removeFiles([segment.paths.rows, segment.paths.small, ...large], segment.bytes)
  }

  #makeFolder({ folder }: CacheShelf): void {
    try {
      mkdirSync(folder, { recursive: true })
    } catch (error) {
      throw diskError(error)
    }
  }
}

/** Positions order the rows of a shelf by their age. */
export function positionOf({ pack, ordinal }: SegmentRow): number {
  return pack.number * MOST_ROWS + ordinal
}
