/**
 * Reads what an existing pack holds. The records are the truth. The table is used only if its checksum is right, and a mark only if the
 * inventory has the checksum of the marks, or the record really is zeros.
 */
import { crc32 } from 'node:zlib'
import { isUnreadable } from '../blobs/descriptor.js'
import type { PackProblem } from './damage.js'
import {
  decodeFooter,
  ENTRY_BYTES,
  ERASED,
  footerLength,
  HEADER_BYTES,
  isZeros,
  type PackExtent,
  positionAt,
  scanRecords,
  sizeAt,
  TRAILER_BYTES,
} from './format.js'

export interface PackFile {
  size: number
  salt: number
  /** Returns fewer bytes if the file ends before. */
  read(position: number, length: number): Promise<Buffer>
}

export interface PackContents {
  table: Buffer
  /** The ordinals of erased records. */
  erased: number[]
  extent: PackExtent
  problem: PackProblem | undefined
}

const SCAN_BYTES = 1024 * 1024
const SECTOR_BYTES = 4096
const MARKS_AT_ONCE = 64

/** `expected`: the pack's entry in the inventory. `verifies`: see `scanRecords`. */
export async function loadPack(
  file: PackFile,
  expected: PackExtent | undefined,
  verifies: boolean,
): Promise<PackContents> {
  let hasHoles = false
  const read: PackFile['read'] = (position, length) =>
    readAround(file, position, length, () => {
      hasHoles = true
    })
  const length = await announcedFooter({ ...file, read })
  const footer = length && decodeFooter(await read(file.size - length, length), file.salt)
  let contents: PackContents
  if (length && footer && endOfRecords(footer.table) <= file.size - length) {
    const extent = { length: file.size - length, marksChecksum: crc32(footer.marks) }
    const marked = ordinalsOf(footer.marks, ERASED)
    const isTrusted = extent.marksChecksum === expected?.marksChecksum
    const erased = isTrusted ? marked : await reallyErased(file, footer.table, marked)
    const isRight = isTrusted || (erased.length === marked.length && footer.marks.every(isMark))
    contents = { table: footer.table, erased, extent, problem: isRight ? undefined : 'marks' }
  } else {
    const bytes = await readToEnd(read)
    const table = await scanRecords(bytes, file.salt, verifies)
    const wasSealed = expected ? expected.marksChecksum !== undefined : length !== undefined
    // A crash can tear the first record of a pack, which was never acknowledged.
    const isGarbage = table.length === 0 && !isZeros(bytes) && expected?.length !== 0
    const problem = isGarbage ? 'unreadable' : wasSealed ? 'table' : undefined
    contents = { table, erased: [], extent: { length: bytes.length, marksChecksum: undefined }, problem }
  }
  if (contents.extent.length < (expected?.length ?? 0)) return { ...contents, problem: 'short' }
  return hasHoles ? { ...contents, problem: 'unreadable' } : contents
}

/** The length of what the last bytes of a pack call its footer, without any check. */
export async function announcedFooter({ size, read }: PackFile): Promise<number | undefined> {
  const length = size < TRAILER_BYTES ? undefined : footerLength(await read(size - TRAILER_BYTES, TRAILER_BYTES))
  return length !== undefined && length <= size ? length : undefined
}

/** Reads until the file ends, since another process may be appending to it. */
export async function readToEnd(read: PackFile['read']): Promise<Buffer> {
  const chunks: Buffer[] = []
  do chunks.push(await read(chunks.length * SCAN_BYTES, SCAN_BYTES))
  while (chunks.at(-1)?.length === SCAN_BYTES)
  return Buffer.concat(chunks)
}

/** Sectors that the disk cannot read become zeros. */
async function readAround(file: PackFile, position: number, length: number, onHole: () => void): Promise<Buffer> {
  try {
    return await file.read(position, length)
  } catch (error) {
    if (!isUnreadable(error)) throw error
  }
  const end = Math.min(position + length, file.size)
  const bytes = Buffer.alloc(Math.max(0, end - position))
  for (let at = position; at < end;) {
    const next = Math.min(end, at - (at % SECTOR_BYTES) + SECTOR_BYTES)
    try {
      bytes.set(await file.read(at, next - at), at - position)
    } catch (error) {
      if (!isUnreadable(error)) throw error
      onHole()
    }
    at = next
  }
  return bytes
}

async function reallyErased(file: PackFile, table: Buffer, marked: readonly number[]): Promise<number[]> {
  const ifZeros = (ordinal: number): Promise<number[]> =>
    file.read(positionAt(table, ordinal), HEADER_BYTES + sizeAt(table, ordinal)).then(
      (record) => (isZeros(record) ? [ordinal] : []),
      (error: unknown) => (isUnreadable(error) ? [] : Promise.reject(error)),
    )
  const erased: number[] = []
  for (let at = 0; at < marked.length; at += MARKS_AT_ONCE)
    erased.push(...(await Promise.all(marked.slice(at, at + MARKS_AT_ONCE).map(ifZeros))).flat())
  return erased
}

function endOfRecords(table: Buffer): number {
  const last = table.length / ENTRY_BYTES - 1
  return last < 0 ? 0 : positionAt(table, last) + HEADER_BYTES + sizeAt(table, last)
}

function ordinalsOf(marks: Buffer, mark: number): number[] {
  const ordinals: number[] = []
  for (let at = marks.indexOf(mark); at >= 0; at = marks.indexOf(mark, at + 1)) ordinals.push(at)
  return ordinals
}

function isMark(byte: number): boolean {
  return byte === 0 || byte === ERASED
}
