/**
 * One pack (format.ts), and what the process remembers of each record: its place, and whether it was erased. Digests stay on the disk once
 * the pack is sealed with its table. Methods that change the pack must be called one at a time.
 */
import { randomBytes } from 'node:crypto'
import { closeSync, constants, openSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import type { Digest } from '../../contract/records/files.js'
import {
  closeFile,
  createFile,
  diskError,
  isUnreadable,
  removeFile,
  truncateFile,
  writeFully,
} from '../blobs/descriptor.js'
import type { ListedBlob } from '../blobs/store.js'
import type { PackProblem } from './damage.js'
import type { PackDescriptors } from './descriptors.js'
import {
  blobAt,
  decodeFooter,
  digestOfBytes,
  ENTRY_BYTES,
  ERASED,
  encodeEntry,
  encodeFooter,
  encodeRecords,
  entryAt,
  entryOf,
  HEADER_BYTES,
  isZeros,
  type NewRecord,
  type PackExtent,
  positionAt,
  sizeAt,
  TRAILER_BYTES,
} from './format.js'
import { announcedFooter, loadPack, type PackFile, readToEnd } from './loading.js'

/** Makes the bytes of a file durable. */
export type SyncBytes = (descriptor: number) => Promise<void>

const NAME = /^\d{10}-[0-9a-f]{16}$/

export function isPackName(name: string): boolean {
  return NAME.test(name)
}

export function newPackName(number: number): string {
  return nameOf(number, randomBytes(8).toString('hex'))
}

export function numberOfPack(name: string): number {
  return Number(name.slice(0, 10))
}

export function renumbered(name: string, number: number): string {
  return nameOf(number, name.slice(11))
}

function nameOf(number: number, salt: string): string {
  return `${String(number).padStart(10, '0')}-${salt}`
}

export class Pack {
  readonly name: string
  readonly path: string
  /** Later packs have higher numbers. */
  readonly number: number
  /** Number of records, including erased ones. */
  count = 0
  /** Length of the file without table, marks and trailer. */
  end = 0
  liveCount = 0
  /** Length of the records that are not erased. */
  liveBytes = 0
  /** For each record, a checksum of its bytes from when they were last verified (reading.ts). */
  checks: Uint32Array = new Uint32Array(0)
  /** What was wrong when the pack was loaded (damage.ts). */
  problem: PackProblem | undefined
  readonly #salt: number
  readonly #descriptors: PackDescriptors
  #positions: Uint32Array = new Uint32Array(0)
  #sizes: Uint32Array = new Uint32Array(0)
  #marks: Uint8Array = new Uint8Array(0)
  /** undefined: the pack is sealed, so the table is in the file. */
  #table: Buffer | undefined = Buffer.alloc(0)
  #hasNewMarks = false
  /** The checksum of the marks in the file. */
  #marksChecksum: number | undefined

  constructor(folder: string, name: string, descriptors: PackDescriptors) {
    this.name = name
    this.path = `${folder}/${name}`
    this.number = numberOfPack(name)
    this.#salt = crc32(name.slice(11))
    this.#descriptors = descriptors
  }

  /** Whether `seal` has nothing to write. */
  get isSealed(): boolean {
    return this.#table === undefined && !this.#hasNewMarks
  }

  get extent(): PackExtent {
    return { length: this.end, marksChecksum: this.#table ? undefined : this.#marksChecksum }
  }

  /** Whether somebody has removed or replaced the file, which this process still reads. */
  get isDetached(): boolean {
    return this.#descriptors.isDetached(this.path)
  }

  /** Bytes that erased and torn records take. */
  get wastedBytes(): number {
    return this.end - this.liveBytes
  }

  isLive(ordinal: number): boolean {
    return ordinal < this.count && this.#marks[ordinal] !== ERASED
  }

  sizeOf(ordinal: number): number {
    return this.#sizes[ordinal] ?? 0
  }

  /** Where a record begins. */
  positionOf(ordinal: number): number {
    return this.#positions[ordinal] ?? 0
  }

  /** The number of records that the end of an existing pack announces, without any check; 0 if it is not sealed. */
  async announcedCount(): Promise<number> {
    return Math.floor(((await announcedFooter(await this.#file())) ?? 0) / (ENTRY_BYTES + 1))
  }

  /** Throws if the file is away or has lost its end, where records would pass for erased ones. The next start reports such a pack. */
  async requireWhole(): Promise<void> {
    if ((await this.#file()).size < this.end)
      throw diskError(new Error(`The pack ${this.path} is missing or too short`))
  }

  /** Reads an existing pack, and returns its table. */
  async load(expected: PackExtent | undefined, verifies: boolean): Promise<Buffer> {
    const { table, erased, extent, problem } = await loadPack(await this.#file(), expected, verifies)
    if (extent.marksChecksum !== undefined) this.#table = undefined
    this.end = extent.length
    this.#marksChecksum = extent.marksChecksum
    this.problem = problem
    this.#note(table)
    for (const ordinal of erased) this.drop(ordinal)
    this.#hasNewMarks = problem !== undefined
    return table
  }

  /** The bytes of a blob, unverified. They are shorter if the file is. */
  bytesOf(ordinal: number): Promise<Buffer> {
    return this.#read(this.positionOf(ordinal) + HEADER_BYTES, this.sizeOf(ordinal))
  }

  /** Like `bytesOf`, but blocks the process. */
  bytesNow(ordinal: number): Uint8Array | undefined {
    return this.#descriptors.readNow(this.path, this.positionOf(ordinal) + HEADER_BYTES, this.sizeOf(ordinal))
  }

  /** What the header of a record says, or the table if the header is damaged. undefined: the record is gone from the disk. */
  async describe(ordinal: number): Promise<ListedBlob | undefined> {
    const position = this.positionOf(ordinal)
    const header = await this.#read(position, HEADER_BYTES)
    const entry = entryOf(header, position, this.#salt)
    if (entry) return blobAt(entry, 0)
    return isZeros(header) ? undefined : this.listed(ordinal)
  }

  /** The digest in the header of a record, if that is intact. It blocks the process. */
  digestNow(ordinal: number): Digest | undefined {
    const position = this.positionOf(ordinal)
    const header = this.#descriptors.readNow(this.path, position, HEADER_BYTES)
    const entry = header && entryOf(Buffer.from(header), position, this.#salt)
    return entry && blobAt(entry, 0).digest
  }

  /** What the table says about a record. */
  async listed(ordinal: number): Promise<ListedBlob | undefined> {
    const entry = this.#table
      ? entryAt(this.#table, ordinal)
      : await this.#read(this.end + ordinal * ENTRY_BYTES, ENTRY_BYTES)
    return entry.length === ENTRY_BYTES ? blobAt(entry, 0) : undefined
  }

  async table(): Promise<Buffer> {
    if (this.#table) return this.#table.subarray(0, this.count * ENTRY_BYTES)
    const footer = await this.#read(this.end, this.count * (ENTRY_BYTES + 1) + TRAILER_BYTES).catch(
      (error: unknown) => {
        if (!isUnreadable(error)) throw error
      },
    )
    return (footer && decodeFooter(footer, this.#salt)?.table) || this.#tableFromRecords()
  }

  /** The records are durable when this returns their entries. After an error they do not count, and `cut` removes what was written. */
  async append(records: readonly NewRecord[], sync: SyncBytes): Promise<Buffer> {
    const { bytes, entries } = encodeRecords(records, this.end, this.#salt)
    await this.#writing(async (descriptor) => {
      await writeFully(descriptor, bytes, this.end)
      await sync(descriptor)
    })
    this.end += bytes.length
    this.#note(entries)
    return entries
  }

  /** Overwrites records with zeros. This is not synced, since a blob that comes back after a power failure is only deleted again. */
  async erase(ordinals: readonly number[]): Promise<void> {
    const runs: { start: number; end: number }[] = []
    for (const ordinal of ordinals.toSorted((a, b) => a - b)) {
      const start = this.positionOf(ordinal)
      const end = start + HEADER_BYTES + this.sizeOf(ordinal)
      const last = runs.at(-1)
      if (last?.end === start) last.end = end
      else runs.push({ start, end })
    }
    const zeros = Buffer.alloc(runs.reduce((most, { start, end }) => Math.max(most, end - start), 0))
    await this.#writing(async (descriptor) => {
      const writes = runs.map(({ start, end }) => writeFully(descriptor, zeros.subarray(0, end - start), start))
      // The descriptor must stay open until every write has ended.
      await Promise.allSettled(writes)
      await Promise.all(writes)
    })
    for (const ordinal of ordinals) this.drop(ordinal)
  }

  /** Forgets a record. */
  drop(ordinal: number): void {
    if (!this.isLive(ordinal)) return
    this.#marks[ordinal] = ERASED
    this.#hasNewMarks = true
    this.liveCount--
    this.liveBytes -= HEADER_BYTES + this.sizeOf(ordinal)
  }

  /** Writes the table, or its newer marks. The records are synced first, so the table never says more than the disk holds. */
  async seal(sync: SyncBytes): Promise<void> {
    await this.requireWhole()
    const marks = this.#marks.slice(0, this.count)
    const table = this.#table?.subarray(0, this.count * ENTRY_BYTES)
    await this.#writing(async (descriptor) => {
      await sync(descriptor)
      if (!table) return writeFully(descriptor, marks, this.end + this.count * ENTRY_BYTES)
      await truncateFile(descriptor, this.end)
      await writeFully(descriptor, encodeFooter(table, marks, this.#salt), this.end)
      // The inventory is going to say that the table is there.
      await sync(descriptor)
    })
    this.#marksChecksum = crc32(marks)
    this.#table = undefined
    this.#hasNewMarks = false
    this.#resize(this.count)
  }

  /** Ends the file before a record, or after the last one. This removes the seal. */
  async cut(count: number): Promise<void> {
    this.#table ??= await this.table()
    const end = count < this.count ? this.positionOf(count) : this.end
    for (let ordinal = count; ordinal < this.count; ordinal++) this.drop(ordinal)
    this.count = count
    this.end = end
    await this.#writing((descriptor) => truncateFile(descriptor, end))
  }

  /** Writes a detached pack again, unless another file has its name. After an error it stays detached, and can still be read. */
  async reattach(sync: SyncBytes): Promise<void> {
    const bytes = await readToEnd((position, length) => this.#read(position, length))
    const created = await createFile(this.path)
    if (created !== undefined)
      try {
        await writeFully(created, bytes, 0)
        await sync(created)
      } catch (error) {
        await removeFile(this.path)
        throw diskError(error)
      } finally {
        await closeFile(created)
      }
    this.#descriptors.forget(this.path)
  }

  async remove(): Promise<void> {
    await removeFile(this.path)
    this.#descriptors.forget(this.path)
  }

  async #file(): Promise<PackFile> {
    const { size } = await stat(this.path).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return { size: 0 }
      throw diskError(error)
    })
    return { size, salt: this.#salt, read: (position, length) => this.#read(position, length) }
  }

  #note(entries: Buffer): void {
    const count = this.count + entries.length / ENTRY_BYTES
    if (count > this.#marks.length) this.#resize(Math.max(count, 2 * this.count))
    this.#table?.set(entries, this.count * ENTRY_BYTES)
    for (let index = 0; this.count < count; index++, this.count++) {
      const size = sizeAt(entries, index)
      this.#positions[this.count] = positionAt(entries, index)
      this.#sizes[this.count] = size
      this.liveCount++
      this.liveBytes += HEADER_BYTES + size
    }
  }

  #resize(capacity: number): void {
    if (capacity === this.#marks.length) return
    const filled = <T extends Uint8Array | Uint32Array>(next: T, old: T, length = this.count): T => {
      next.set(old.subarray(0, length))
      return next
    }
    this.#positions = filled<Uint32Array>(new Uint32Array(capacity), this.#positions)
    this.#sizes = filled<Uint32Array>(new Uint32Array(capacity), this.#sizes)
    this.checks = filled<Uint32Array>(new Uint32Array(capacity), this.checks)
    this.#marks = filled<Uint8Array>(new Uint8Array(capacity), this.#marks)
    this.#table &&= filled<Buffer>(Buffer.alloc(capacity * ENTRY_BYTES), this.#table, this.count * ENTRY_BYTES)
  }

  /** Replaces a table that was damaged while the process ran. A record with a damaged header is named by its bytes. */
  async #tableFromRecords(): Promise<Buffer> {
    const table = Buffer.alloc(this.count * ENTRY_BYTES)
    const pack = Buffer.alloc(this.end)
    const read = await this.#read(0, this.end)
    pack.set(read)
    for (let ordinal = 0; ordinal < this.count; ordinal++) {
      const position = this.positionOf(ordinal)
      const record = pack.subarray(position, position + HEADER_BYTES + this.sizeOf(ordinal))
      const [entry, bytes] = [entryOf(record, position, this.#salt), record.subarray(HEADER_BYTES)]
      if (entry) table.set(entry, ordinal * ENTRY_BYTES)
      else
        encodeEntry(entryAt(table, ordinal), { digest: digestOfBytes(bytes), bytes, writtenAtMs: Date.now() }, position)
    }
    // A pack that is away may come back, and must not be sealed with this table then.
    if (read.length === this.end) this.#table = table
    return table
  }

  #read(position: number, length: number): Promise<Buffer> {
    return this.#descriptors.read(this.path, position, length)
  }

  /** Opens the file by its name each time, so that nothing is acknowledged in a file that somebody has removed. */
  async #writing(work: (descriptor: number) => Promise<void>): Promise<void> {
    let descriptor: number | undefined
    try {
      descriptor = openSync(this.path, constants.O_WRONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
      await work(descriptor)
    } catch (error) {
      throw diskError(error)
    } finally {
      if (descriptor !== undefined) closeSync(descriptor)
    }
  }
}
