/**
 * The entries that a shelf has received in one stretch of time. They are evicted together. A segment has a row for each entry, in memory and
 * in the file `NUMBER.rows`:
 *
 *     12 bytes of the hash of the entry's place | u48 address | u48 length of the record, or 0 once the entry is gone
 *
 * Small records share the file `NUMBER.small`, and their address is an offset. A large record has a file of its own, `ADDRESS.large`. A row
 * is written after its record, and only the newest segment of a shelf gets new rows.
 */

import { closeSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { diskError, writeFully } from '../blobs/descriptor.js'

export const FINGERPRINT_BYTES = 12
const ROW_BYTES = 24
const [ADDRESS_AT, LENGTH_AT] = [12, 18]
export const MOST_ROWS = 16_384
/** Longer records have files of their own. */
export const SMALL_RECORD = 64 * 1024
/** In bytes. The budget thus also bounds the memory for rows, to about a hundredth of itself. */
const LEAST_CHARGE = 4096

export class Segment {
  readonly folder: string
  /** Unique in the store, and higher than those of older segments. */
  readonly number: number
  readonly paths: { rows: string; small: string }
  /** What its files take on the disk. A small record that is gone keeps its room. */
  bytes = 0
  entries = 0
  count = 0
  #rows: Buffer
  #smallBytes = 0
  /** The descriptors of the files `rows` and `small`, while the segment takes new entries. */
  #open: { rows: number; small: number } | undefined
  #appending = 0
  #isSealed: boolean

  /** `rows`: the content of an existing segment's file. */
  constructor(folder: string, number: number, rows?: Buffer) {
    this.folder = folder
    this.number = number
    this.paths = { rows: join(folder, `${number}.rows`), small: join(folder, `${number}.small`) }
    this.#rows = rows ?? Buffer.alloc(64 * ROW_BYTES)
    this.#isSealed = rows !== undefined
    while (rows && this.count < MOST_ROWS && (this.count + 1) * ROW_BYTES <= rows.length) this.#count()
  }

  /** What it counts for in the budget. */
  get charge(): number {
    return Math.max(this.bytes, this.count * LEAST_CHARGE)
  }

  /** Whether it takes no further entries. */
  get isSealed(): boolean {
    return this.#isSealed || this.count + this.#appending >= MOST_ROWS
  }

  isLive(ordinal: number): boolean {
    return ordinal < this.count && this.length(ordinal) > 0
  }

  fingerprint(ordinal: number): Buffer {
    return this.#rows.subarray(ordinal * ROW_BYTES, ordinal * ROW_BYTES + FINGERPRINT_BYTES)
  }

  address(ordinal: number): number {
    return this.#rows.readUIntBE(ordinal * ROW_BYTES + ADDRESS_AT, 6)
  }

  length(ordinal: number): number {
    return this.#rows.readUIntBE(ordinal * ROW_BYTES + LENGTH_AT, 6)
  }

  /** The addresses of the large records that are not gone. */
  *largeFiles(): Iterable<number> {
    for (let ordinal = 0; ordinal < this.count; ordinal++)
      if (this.length(ordinal) > SMALL_RECORD) yield this.address(ordinal)
  }

  /** Writes a small record, and calls `then` with its address before the segment's files can be closed. Throws `unavailable`. */
  async append(record: Uint8Array, then: (address: number) => void): Promise<void> {
    const { small } = this.#files()
    const address = this.#smallBytes
    this.#smallBytes += record.length
    this.bytes += record.length
    this.#appending++
    try {
      await writeFully(small, record, address)
      then(address)
    } finally {
      this.#appending--
      if (this.#isSealed) this.seal()
    }
  }

  /** Returns the ordinal of the new row. Throws `unavailable`. */
  addRow(fingerprint: Uint8Array, address: number, length: number): number {
    const at = this.count * ROW_BYTES
    if (at === this.#rows.length) this.#rows = Buffer.concat([this.#rows], 2 * at)
    this.#rows.set(fingerprint, at)
    this.#rows.writeUIntBE(address, at + ADDRESS_AT, 6)
    this.#rows.writeUIntBE(length, at + LENGTH_AT, 6)
    try {
      writeSync(this.#files().rows, this.#rows, at, ROW_BYTES, at)
    } catch (error) {
      throw diskError(error)
    }
    this.#count()
    return this.count - 1
  }

  /** Marks an entry as gone. The caller removes the file of a large record. */
  clearRow(ordinal: number): void {
    const length = this.length(ordinal)
    const at = ordinal * ROW_BYTES + LENGTH_AT
    this.#rows.writeUIntBE(0, at, 6)
    this.entries--
    if (length > SMALL_RECORD) this.bytes -= length
    try {
      const descriptor = this.#open?.rows ?? openSync(this.paths.rows, 'r+')
      try {
        writeSync(descriptor, this.#rows, at, 6, at)
      } finally {
        if (!this.#open) closeSync(descriptor)
      }
    } catch {
      // The entry returns with the next start, and is then judged again.
    }
  }

  /** Takes no further entries, and closes its files once the running writes have ended. */
  seal(): void {
    this.#isSealed = true
    if (!this.#open || this.#appending > 0) return
    const descriptors = Object.values(this.#open)
    this.#open = undefined
    this.#rows = Buffer.from(this.#rows.subarray(0, this.count * ROW_BYTES))
    for (const descriptor of descriptors) closeSync(descriptor)
  }

  #count(): void {
    const length = this.length(this.count)
    const isLarge = length > SMALL_RECORD
    if (length > 0) this.entries++
    this.bytes += ROW_BYTES + (isLarge ? length : 0)
    this.count++
  }

  #files(): { rows: number; small: number } {
    if (this.#open) return this.#open
    let rows: number | undefined
    try {
      rows = openSync(this.paths.rows, 'w', 0o640)
      this.#open = { rows, small: openSync(this.paths.small, 'w', 0o640) }
      return this.#open
    } catch (error) {
      if (rows !== undefined) closeSync(rows)
      throw diskError(error)
    }
  }
}
