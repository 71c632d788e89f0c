/**
 * The bytes of a pack, a file that many small blobs share. Numbers are little-endian.
 *
 *     pack      record … [table marks trailer]
 *     record    "blob" entry CRC-32(entry) bytes     erased by overwriting all of it with zeros
 *     entry     SHA-256 (32), position of the record (4), size of the blob (4), time of writing in milliseconds (8)
 *     table     the entries of all records, in their order
 *     marks     one byte for each record: 255 if it was erased. Their checksum is in the inventory (inventory.ts)
 *     trailer   number of records (4), CRC-32(table), "pack"
 *
 * The records alone say everything; the table only saves reading them at the start. Checksums begin with a salt, the random part of the
 * pack's name, so a blob whose bytes imitate a record or a trailer is never taken for one.
 */
import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import type { Digest } from '../../contract/records/files.js'
import type { ListedBlob } from '../blobs/store.js'

export const ENTRY_BYTES = 48
export const HEADER_BYTES = 4 + ENTRY_BYTES + 4
export const TRAILER_BYTES = 12
export const ERASED = 255
/** Disk space that a blob takes in addition to its bytes. */
export const OVERHEAD_BYTES = HEADER_BYTES + ENTRY_BYTES + 1

/** A backup scans the newest pack in a process that answers requests. */
const SCANNED_AT_ONCE = 64
const POSITION_AT = 32
const SIZE_AT = 36
const TIME_AT = 40
const RECORD_MAGIC = Buffer.from('blob')
const TRAILER_MAGIC = Buffer.from('pack')

/** What a pack is known to have on the disk. */
export interface PackExtent {
  /** Length of the file without table, marks and trailer. */
  length: number
  /** undefined: the pack is not sealed. */
  marksChecksum: number | undefined
}

export interface NewRecord {
  digest: Digest
  bytes: Uint8Array
  writtenAtMs: number
}

/** Returns records for a position in a pack, and their entries. */
export function encodeRecords(
  records: readonly NewRecord[],
  position: number,
  salt: number,
): { bytes: Buffer; entries: Buffer } {
  const bytes = Buffer.allocUnsafe(records.reduce((sum, record) => sum + HEADER_BYTES + record.bytes.length, 0))
  const entries = Buffer.allocUnsafe(records.length * ENTRY_BYTES)
  let at = 0
  for (const [index, record] of records.entries()) {
    const entry = entryAt(entries, index)
    encodeEntry(entry, record, position + at)
    bytes.set(RECORD_MAGIC, at)
    bytes.set(entry, at + 4)
    bytes.writeUInt32LE(crc32(entry, salt), at + 4 + ENTRY_BYTES)
    bytes.set(record.bytes, at + HEADER_BYTES)
    at += HEADER_BYTES + record.bytes.length
  }
  return { bytes, entries }
}

export function encodeEntry(into: Buffer, { digest, bytes, writtenAtMs }: NewRecord, position: number): void {
  into.write(digest, 'hex')
  into.writeUInt32LE(position, POSITION_AT)
  into.writeUInt32LE(bytes.length, SIZE_AT)
  into.writeDoubleLE(writtenAtMs, TIME_AT)
}

export function entryAt(table: Buffer, ordinal: number): Buffer {
  return table.subarray(ordinal * ENTRY_BYTES, (ordinal + 1) * ENTRY_BYTES)
}

export function blobAt(table: Buffer, ordinal: number): ListedBlob {
  const at = ordinal * ENTRY_BYTES
  const digest = table.toString('hex', at, at + POSITION_AT) as Digest
  return { digest, size: sizeAt(table, ordinal), writtenAtMs: table.readDoubleLE(at + TIME_AT) }
}

export function positionAt(table: Buffer, ordinal: number): number {
  return table.readUInt32LE(ordinal * ENTRY_BYTES + POSITION_AT)
}

export function sizeAt(table: Buffer, ordinal: number): number {
  return table.readUInt32LE(ordinal * ENTRY_BYTES + SIZE_AT)
}

/** The entry of the record that `record` begins with; undefined if its header is damaged or erased. */
export function entryOf(record: Buffer, position: number, salt: number): Buffer | undefined {
  if (record.length < HEADER_BYTES) return undefined
  const entry = record.subarray(4, 4 + ENTRY_BYTES)
  const isIntact = positionAt(entry, 0) === position && crc32(entry, salt) === record.readUInt32LE(4 + ENTRY_BYTES)
  return isIntact ? entry : undefined
}

export function isZeros(bytes: Uint8Array): boolean {
  // Each byte is compared with the next one, which is many times as fast as a loop.
  return !bytes[0] && Buffer.compare(bytes.subarray(1), bytes.subarray(0, -1)) === 0
}

export function digestOfBytes(bytes: Uint8Array): Digest {
  return createHash('sha256').update(bytes).digest('hex') as Digest
}

/**
 * Builds the table of a pack from its records. After a torn or damaged one, the search goes on with the next byte. `verifies`: a record also
 * needs intact bytes, not only an intact header.
 */
export async function scanRecords(pack: Buffer, salt: number, verifies: boolean): Promise<Buffer> {
  const entries: Buffer[] = []
  for (let at = pack.indexOf(RECORD_MAGIC); at >= 0;) {
    let next = at + 1
    const entry = entryOf(pack.subarray(at, at + HEADER_BYTES), at, salt)
    if (entry) {
      const { digest, size } = blobAt(entry, 0)
      const end = at + HEADER_BYTES + size
      if (end <= pack.length && (!verifies || digestOfBytes(pack.subarray(at + HEADER_BYTES, end)) === digest)) {
        if (entries.push(entry) % SCANNED_AT_ONCE === 0) await setImmediate()
        next = end
      }
    }
    at = pack.indexOf(RECORD_MAGIC, next)
  }
  return Buffer.concat(entries)
}

export function encodeFooter(table: Buffer, marks: Uint8Array, salt: number): Buffer {
  const trailer = Buffer.alloc(TRAILER_BYTES)
  trailer.writeUInt32LE(marks.length, 0)
  trailer.writeUInt32LE(checksumOf(table, salt), 4)
  trailer.set(TRAILER_MAGIC, 8)
  return Buffer.concat([table, marks, trailer])
}

/** The length of table, marks and trailer together; undefined if these bytes are no trailer. */
export function footerLength(trailer: Buffer): number | undefined {
  if (!trailer.subarray(8).equals(TRAILER_MAGIC)) return undefined
  return trailer.readUInt32LE(0) * (ENTRY_BYTES + 1) + TRAILER_BYTES
}

/** Returns undefined if the table is damaged. */
export function decodeFooter(footer: Buffer, salt: number): { table: Buffer; marks: Buffer } | undefined {
  const trailer = footer.subarray(-TRAILER_BYTES)
  if (footerLength(trailer) !== footer.length) return undefined
  const table = footer.subarray(0, trailer.readUInt32LE(0) * ENTRY_BYTES)
  if (checksumOf(table, salt) !== trailer.readUInt32LE(4)) return undefined
  return { table, marks: footer.subarray(table.length, -TRAILER_BYTES) }
}

/** zlib ignores the initial value for an empty buffer without memory. */
function checksumOf(table: Buffer, salt: number): number {
  return table.length === 0 ? salt : crc32(table, salt)
}
