/**
 * Reads the directory at the end of a zip archive (APPNOTE 6.3) with three bounded reads. Anything that two readers could interpret
 * differently, or that could be used to attack those who unpack the archive, is refused: overlapping entries, links, encryption, entries
 * with two names.
 *
 *     entry … entry | directory header … directory header | [64-bit end record, its locator] | end record, comment
 */

import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { quoted } from '../text/quoted.js'
import { isPlainPath } from './tar.js'
import { findEnd } from './zip-end.js'
import { type Extra, parseExtra } from './zip-extra.js'
import { brokenZip, readRange, UTF8 } from './zip-range.js'

export interface ZipEntry {
  name: string
  isFolder: boolean
  /** A symbolic link, whose content is its target, or a device. Refused unless `ZipLimits.irregular` is set. */
  isIrregular: boolean
  isExecutable?: boolean
  isDeflated: boolean
  crc: number
  /** The compressed size in bytes. */
  compressed: number
  /** The unpacked size in bytes. */
  size: number
  /** The offset of the entry's local header. */
  offset: number
  /** The offset of the next entry or of the directory. The entry must end before it. */
  limit: number
}

export interface ZipLimits {
  /** The size of the directory in bytes. */
  directory: number
  entries: number
  /** The length of an entry's name in bytes. */
  name: number
  /** The unpacked size of all entries in bytes. */
  bytes: number
  /** The largest allowed ratio of unpacked size to archive size, checked once the unpacked size exceeds `ratioFrom` bytes. */
  ratio: number
  ratioFrom: number
  /** Allows links and devices, for archives that are never unpacked as they are. */
  irregular?: boolean
  /** Allows several files of one name, for callers that unpack nothing or compare the files. */
  repeated?: boolean
}

/** Returns the entries in the order of the directory. Throws `invalid`. */
export async function readDirectory(bytes: Bytes, limits: ZipLimits, signal?: AbortSignal): Promise<ZipEntry[]> {
  const end = await findEnd(bytes, signal)
  if (end.entries > limits.entries) throw brokenZip(`has more than ${limits.entries} entries`)
  if (end.size > limits.directory) throw brokenZip(`has a directory of more than ${limits.directory} bytes`)
  const directory = await readRange(bytes, end.offset, end.offset + end.size, signal)
  const entries: ZipEntry[] = []
  for (let at = 0; at < directory.length;) {
    if (entries.length === end.entries) throw brokenZip('has more in its directory than it says')
    const { entry, length } = parseHeader(directory.subarray(at), limits)
    entries.push(entry)
    at += length
    if (pace.isDue) await pace.rest()
  }
  if (entries.length !== end.entries) throw brokenZip('has less in its directory than it says')
  if (!limits.repeated) await checkNames(entries)
  if (pace.isDue) await pace.rest()
  setLimits(entries, end.offset)
  checkTotals(entries, bytes.size, limits)
  return entries
}

/** Flags for entries that are encrypted, patched, strongly encrypted, or in a masked directory. */
const UNREADABLE = 0x0001 | 0x0020 | 0x0040 | 0x2000

const SIGNATURE = 0x02014b50
const HEADER = 46

function parseHeader(directory: Buffer, limits: ZipLimits): { entry: ZipEntry; length: number } {
  if (directory.length < HEADER || directory.readUInt32LE(0) !== SIGNATURE)
    throw brokenZip('has something else than entries in its directory')
  const nameEnd = HEADER + directory.readUInt16LE(28)
  const extraEnd = nameEnd + directory.readUInt16LE(30)
  const length = extraEnd + directory.readUInt16LE(32)
  if (length > directory.length) throw brokenZip('has a directory that is cut')
  const name = nameOf(directory.subarray(HEADER, nameEnd), limits.name)
  const extra = parseExtra(directory.subarray(nameEnd, extraEnd), {
    name,
    size: directory.readUInt32LE(24),
    compressed: directory.readUInt32LE(20),
    offset: directory.readUInt32LE(42),
  })
  if ((directory.readUInt16LE(8) & UNREADABLE) !== 0) throw brokenZip('has an encrypted or patched entry')
  if (directory.readUInt16LE(34) !== 0) throw brokenZip('has more than one part')
  const kind = kindOf(name, directory.readUInt16LE(4) >> 8, directory.readUInt32LE(38))
  if (kind.isIrregular && !limits.irregular)
    throw brokenZip(`holds an entry that is neither file nor folder: ${quoted(name)}`)
  const isDeflated = checkMethod(directory.readUInt16LE(10), extra, kind.isFolder)
  return { entry: { name, ...kind, isDeflated, crc: directory.readUInt32LE(16), ...extra, limit: 0 }, length }
}

function nameOf(bytes: Buffer, limit: number): string {
  if (bytes.length > limit) throw brokenZip('has an entry whose name is too long')
  let name: string
  try {
    name = UTF8.decode(bytes)
  } catch (cause) {
    throw brokenZip('has an entry whose name is not UTF-8', cause)
  }
  if (!isPlainPath(name)) throw brokenZip(`has an entry that would be unpacked elsewhere: ${quoted(name)}`)
  return name
}

const UNIX = [3, 19]
const TYPE = 0xf000
/** The Unix types of a pipe, a character device, a block device, a symbolic link and a socket. */
const IRREGULAR = [0x1000, 0x2000, 0x6000, 0xa000, 0xc000]

/**
 * A slash at the end of the name makes a folder, as it does for every package client. The attributes often say something else: for years,
 * Maven's archiver wrote the mode 0177777 for "unknown".
 */
function kindOf(
  name: string,
  host: number,
  attributes: number,
): Pick<ZipEntry, 'isFolder' | 'isIrregular' | 'isExecutable'> {
  const isFolder = name.endsWith('/')
  const mode = !isFolder && UNIX.includes(host) ? attributes >>> 16 : 0
  return { isFolder, isIrregular: IRREGULAR.includes(mode & TYPE), isExecutable: (mode & 0o100) !== 0 }
}

function checkMethod(method: number, { size, compressed }: Extra, isFolder: boolean): boolean {
  if (method !== 0 && method !== 8) throw brokenZip('has an entry that is packed in another way than deflate')
  // Java's jar tool compresses empty content to two bytes.
  if (isFolder && (size !== 0 || compressed > 2)) throw brokenZip('has a folder with content')
  if (method === 0 && size !== compressed) throw brokenZip('has an entry with two sizes')
  return method === 8
}

/** A folder may be listed twice, but a file may not: which copy wins would depend on the program that unpacks the archive. */
async function checkNames(entries: ZipEntry[]): Promise<void> {
  const files = new Set<string>()
  for (const { name, isFolder } of entries) {
    if (pace.isDue) await pace.rest()
    if (isFolder) continue
    if (files.has(name)) throw brokenZip(`has two entries of one name: ${quoted(name)}`)
    files.add(name)
  }
}

const LOCAL_HEADER = 30

/** Sets the `limit` of each entry. Throws `invalid` when an entry reaches into the next one. */
function setLimits(entries: ZipEntry[], directory: number): void {
  const sorted = [...entries].sort((a, b) => a.offset - b.offset)
  sorted.forEach((entry, i) => {
    entry.limit = sorted[i + 1]?.offset ?? directory
    if (entry.offset + LOCAL_HEADER + Buffer.byteLength(entry.name) + entry.compressed > entry.limit)
      throw brokenZip('has entries that overlap')
  })
}

/** `archive`: the size of the archive in bytes. Throws `invalid`. */
export function checkTotals(
  entries: readonly ZipEntry[],
  archive: number,
  limits: Pick<ZipLimits, 'bytes' | 'ratio' | 'ratioFrom'>,
): void {
  const total = entries.reduce((sum, { size }) => sum + size, 0)
  if (total > limits.bytes) throw tooLarge(`more than ${limits.bytes} bytes`)
  if (total > limits.ratioFrom && total > archive * limits.ratio)
    throw tooLarge(`more than ${limits.ratio} times its size`)
}

function tooLarge(how: string): RegistryError {
  return new RegistryError('invalid', `The archive unpacks to ${how}`, { code: 'archive_too_large' })
}
