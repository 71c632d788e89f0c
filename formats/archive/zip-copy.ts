/**
 * Creates a zip archive from entries of another one, under new names. Compressed content is copied unchanged. Everything else (times,
 * permissions, comments, folders) is left out, so the same entries always give the same bytes. Only the directory and a few chunks are kept
 * in memory.
 */
import type { Bytes } from '../../protocol/runtime/bytes.js'
import type { ZipEntry } from './zip.js'
import { readPacked } from './zip-content.js'
import { MAX_32 } from './zip-extra.js'

export interface ZipCopy {
  name: string
  /** Must be an ordinary file, or a folder if the name ends with a slash. */
  entry: ZipEntry
  /** The type and permissions of Unix. Default: none. */
  mode?: number
}

export interface WrittenZipEntry extends Omit<ZipCopy, 'entry'> {
  entry: ZipContentFacts
  packed: AsyncIterable<Uint8Array>
}

type ZipContentFacts = Pick<ZipEntry, 'isDeflated' | 'crc' | 'compressed' | 'size'>

/** Throws `invalid`, and `RangeError` for an archive that would need 64-bit sizes. */
export function copyEntries(
  bytes: Bytes,
  copies: readonly ZipCopy[],
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  async function* entries(): AsyncGenerator<WrittenZipEntry, void, undefined> {
    const sources = copies.map(({ entry }) => entry)
    let i = 0
    for await (const read of readPacked(bytes, sources, signal)) yield { name: '', ...copies[i++], ...read }
  }
  return writeZip(entries())
}

/** Throws `RangeError` for an archive that would need 64-bit sizes. */
export async function* writeZip(entries: AsyncIterable<WrittenZipEntry>): AsyncGenerator<Uint8Array, void, undefined> {
  const directory: Buffer[] = []
  let offset = 0
  for await (const { entry, packed, mode, name: written } of entries) {
    const name = Buffer.from(written)
    const facts = commonHeader(entry, name)
    directory.push(directoryHeader(facts, name, offset, mode))
    yield Buffer.concat([LOCAL, facts, name])
    yield* packed
    offset += LOCAL.length + facts.length + name.length + entry.compressed
    if (offset > MAX_32) throw new RangeError('An archive of more than 4 GiB cannot be written')
  }
  yield* directory
  const size = directory.reduce((sum, header) => sum + header.length, 0)
  yield endRecord(directory.length, size, offset)
}

const LOCAL = Buffer.from('PK\x03\x04')
const DIRECTORY = Buffer.from('PK\x01\x02')
/** The version of the zip format that deflated entries require: 2.0. */
const VERSION = 20
/** This flag says that the name is UTF-8 (APPNOTE 4.4.4). */
const UTF8_NAMES = 0x0800
const MADE_ON_UNIX = 0x0300
const MAX_16 = 0xffff

/** The fields that the local header and the directory header have in common (APPNOTE 4.3.7, from the version on). */
function commonHeader({ isDeflated, crc, compressed, size }: ZipContentFacts, name: Buffer): Buffer {
  const facts = Buffer.alloc(26)
  facts.writeUInt16LE(VERSION, 0)
  facts.writeUInt16LE(UTF8_NAMES, 2)
  facts.writeUInt16LE(isDeflated ? 8 : 0, 4)
  facts.writeUInt32LE(crc, 10)
  facts.writeUInt32LE(compressed, 14)
  facts.writeUInt32LE(size, 18)
  facts.writeUInt16LE(name.length, 22)
  return facts
}

function directoryHeader(facts: Buffer, name: Buffer, offset: number, mode = 0): Buffer {
  const madeBy = Buffer.alloc(2)
  madeBy.writeUInt16LE(mode === 0 ? VERSION : MADE_ON_UNIX | VERSION)
  // No comment, and a single disk.
  const rest = Buffer.alloc(14)
  rest.writeUInt16LE(mode, 8)
  rest.writeUInt32LE(offset, 10)
  return Buffer.concat([DIRECTORY, madeBy, facts, rest, name])
}

/**
 * The end record. When there are more entries than it can count, a 64-bit end record and its locator precede it (APPNOTE 4.3.14 to 4.3.16).
 */
function endRecord(entries: number, size: number, offset: number): Buffer {
  const end = Buffer.alloc(22)
  end.write('PK\x05\x06', 'latin1')
  for (const at of [8, 10]) end.writeUInt16LE(Math.min(entries, MAX_16), at)
  end.writeUInt32LE(size, 12)
  end.writeUInt32LE(offset, 16)
  if (entries < MAX_16) return end
  const wide = Buffer.alloc(76)
  wide.write('PK\x06\x06', 'latin1')
  wide.writeBigUInt64LE(44n, 4)
  for (const at of [12, 14]) wide.writeUInt16LE(45, at)
  for (const at of [24, 32]) wide.writeBigUInt64LE(BigInt(entries), at)
  wide.writeBigUInt64LE(BigInt(size), 40)
  wide.writeBigUInt64LE(BigInt(offset), 48)
  wide.write('PK\x06\x07', 56, 'latin1')
  wide.writeBigUInt64LE(BigInt(offset + size), 64)
  wide.writeUInt32LE(1, 72)
  return Buffer.concat([wide, end])
}
