/**
 * Unpacks the entries of a zip archive and checks them against its directory: name, size and checksum must match, and nothing may follow
 * the compressed data. All entries are read in one pass, with a few chunks in memory.
 */

import { pipeline, Readable } from 'node:stream'
import { crc32, createInflateRaw, type InflateRaw, inflateRawSync } from 'node:zlib'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { copiedChunks } from '../../protocol/runtime/chunks.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { quoted } from '../text/quoted.js'
import { ByteCursor } from './byte-cursor.js'
import type { ZipEntry } from './zip.js'
import { brokenZip } from './zip-range.js'

export interface ZipVisitor {
  begin(entry: ZipEntry): void
  /** Called with the content of the entry that began last. The bytes are valid only during the call. */
  content(bytes: Uint8Array): void
  /** Called after the content has been verified. */
  end(entry: ZipEntry): void
}

/** Visits the entries in the order of their position in the archive. Throws `invalid` when one differs from the directory. */
export async function readEntries(
  bytes: Bytes,
  entries: readonly ZipEntry[],
  visitor: ZipVisitor,
  signal?: AbortSignal,
): Promise<void> {
  await walk(
    bytes,
    entries,
    async (cursor, entry) => {
      visitor.begin(entry)
      await unpackEntry(cursor, entry, visitor)
      visitor.end(entry)
    },
    signal,
  )
}

/** Checks the local headers without unpacking anything. Throws `invalid` when one differs from the directory. */
export function checkHeaders(bytes: Bytes, entries: readonly ZipEntry[], signal?: AbortSignal): Promise<void> {
  return walk(bytes, entries, checkHeader, signal)
}

/**
 * Yields the compressed content of entries in the given order, for copying them into a new archive. Entries that are stored in this order
 * are read in one pass. Each chunk is valid until the next one is requested. Throws `invalid`.
 */
export async function* readPacked(
  bytes: Bytes,
  entries: readonly ZipEntry[],
  signal?: AbortSignal,
): AsyncGenerator<{ entry: ZipEntry; packed: AsyncIterable<Uint8Array> }, void, undefined> {
  let cursor: ByteCursor | undefined
  try {
    for (const entry of entries) {
      if (pace.isDue) await pace.rest()
      if (!cursor || cursor.position > entry.offset) {
        await cursor?.close()
        cursor = new ByteCursor(bytes.read({ start: entry.offset, end: bytes.size }, signal), entry.offset)
      }
      await cursor.skipTo(entry.offset)
      await checkHeader(cursor, entry)
      yield { entry, packed: cursor.part(entry.compressed) }
    }
  } finally {
    await cursor?.close()
  }
}

async function walk(
  bytes: Bytes,
  entries: readonly ZipEntry[],
  visit: (cursor: ByteCursor, entry: ZipEntry) => Promise<void>,
  signal?: AbortSignal,
): Promise<void> {
  const sorted = [...entries].sort((a, b) => a.offset - b.offset)
  const [first, last] = [sorted[0], sorted.at(-1)]
  if (!first || !last) return
  const cursor = new ByteCursor(bytes.read({ start: first.offset, end: last.limit }, signal), first.offset)
  try {
    for (const entry of sorted) {
      if (pace.isDue) await pace.rest()
      await cursor.skipTo(entry.offset)
      await visit(cursor, entry)
    }
  } finally {
    await cursor.close()
  }
}

/** The content of one entry, at most `limit` bytes. Throws `invalid`. */
export async function readEntry(bytes: Bytes, entry: ZipEntry, limit: number, signal?: AbortSignal): Promise<Buffer> {
  if (entry.size > limit) throw brokenZip(`has an entry of more than ${limit} bytes: ${entry.name.slice(0, 200)}`)
  const chunks: Buffer[] = []
  await readEntries(
    bytes,
    [entry],
    { begin: () => undefined, content: (chunk) => void chunks.push(Buffer.from(chunk)), end: () => undefined },
    signal,
  )
  return Buffer.concat(chunks)
}

/** Streams the unpacked content of one entry. Each chunk is valid until the next one is requested. Throws `invalid`, also at the end. */
export async function* unpackOne(
  bytes: Bytes,
  entry: ZipEntry,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const cursor = new ByteCursor(bytes.read({ start: entry.offset, end: entry.limit }, signal), entry.offset)
  try {
    yield* verified(cursor, entry)
  } finally {
    await cursor.close()
  }
}

/** Unpacking this much in one call takes about 2 ms. */
const SHORT = { compressed: 64 * 1024, size: 1024 * 1024 }
const SIGNATURE = 0x04034b50
const HEADER = 30
const ENCRYPTED = 0x0001
/** This flag says that the sizes and the checksum follow the content, and that the fields in the local header are not set. */
const DESCRIBED_LATER = 0x0008

async function unpackEntry(cursor: ByteCursor, entry: ZipEntry, visitor: ZipVisitor): Promise<void> {
  for await (const chunk of verified(cursor, entry)) visitor.content(chunk)
}

/** Yields the content, and throws at its end if it is not what the directory says. */
async function* verified(cursor: ByteCursor, entry: ZipEntry): AsyncGenerator<Uint8Array, void, undefined> {
  await checkHeader(cursor, entry)
  let [size, checksum] = [0, 0]
  for await (const chunk of unpacked(cursor, entry)) {
    size += chunk.length
    if (size > entry.size) throw mismatch(entry)
    checksum = crc32(chunk, checksum)
    yield chunk
  }
  if (size !== entry.size || checksum !== entry.crc) throw mismatch(entry)
}

/** Compares the local header with the directory, because some readers trust the local header instead. Leaves the cursor at the content. */
async function checkHeader(cursor: ByteCursor, entry: ZipEntry): Promise<void> {
  const header = await cursor.take(HEADER)
  if (header.readUInt32LE(0) !== SIGNATURE) throw brokenZip('has no entry where its directory says')
  const name = await cursor.take(header.readUInt16LE(26))
  const extra = header.readUInt16LE(28)
  if (cursor.position + extra + entry.compressed > entry.limit) throw brokenZip('has entries that overlap')
  await cursor.skipTo(cursor.position + extra)
  const flags = header.readUInt16LE(6)
  const isDeflated = header.readUInt16LE(8) === 8
  if (!name.equals(Buffer.from(entry.name)) || isDeflated !== entry.isDeflated || (flags & ENCRYPTED) !== 0)
    throw brokenZip(`has an entry that is another one in the directory: ${quoted(entry.name)}`)
  if ((flags & DESCRIBED_LATER) !== 0) return
  const said = [header.readUInt32LE(18), header.readUInt32LE(22)]
  const isWide = said.every((size) => size === 0xffff_ffff)
  if (header.readUInt32LE(14) !== entry.crc || !(isWide || (said[0] === entry.compressed && said[1] === entry.size)))
    throw brokenZip(`has an entry of another size in the directory: ${quoted(entry.name)}`)
}

async function* unpacked(cursor: ByteCursor, entry: ZipEntry): AsyncGenerator<Uint8Array, void, undefined> {
  if (!entry.isDeflated) yield* cursor.part(entry.compressed)
  else if (entry.compressed <= SHORT.compressed && entry.size <= SHORT.size)
    yield inflateShort(await cursor.take(entry.compressed), entry)
  else yield* inflate(cursor.part(entry.compressed), entry)
}

function inflateShort(packed: Buffer, entry: ZipEntry): Buffer {
  try {
    const options = { maxOutputLength: entry.size + 1, info: true }
    // With `info`, Node returns an object, which its type declarations do not cover.
    const { buffer, engine } = inflateRawSync(packed, options) as unknown as { buffer: Buffer; engine: InflateRaw }
    if (engine.bytesWritten !== packed.length) throw trailingData(entry)
    return buffer
  } catch (cause) {
    throw toRegistryError(cause, entry)
  }
}

async function* inflate(
  packed: AsyncIterable<Uint8Array>,
  entry: ZipEntry,
): AsyncGenerator<Uint8Array, void, undefined> {
  const source = Readable.from(copiedChunks(packed))
  const stream = createInflateRaw({ chunkSize: 64 * 1024 })
  // The stream is read below, and reports its errors there.
  pipeline(source, stream, () => undefined)
  try {
    for await (const chunk of stream) yield chunk as Buffer
    if (stream.bytesWritten !== entry.compressed) throw trailingData(entry)
  } catch (cause) {
    throw toRegistryError(cause, entry)
  } finally {
    stream.destroy()
    source.destroy()
  }
}

function toRegistryError(cause: unknown, entry: ZipEntry): unknown {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : ''
  if (code === 'ERR_BUFFER_TOO_LARGE') return mismatch(entry)
  return code.startsWith('Z_')
    ? brokenZip(`has an entry that cannot be unpacked: ${entry.name.slice(0, 200)}`, cause)
    : cause
}

function mismatch(entry: ZipEntry): Error {
  return brokenZip(`has an entry with another size or checksum than it says: ${quoted(entry.name)}`)
}

function trailingData(entry: ZipEntry): Error {
  return brokenZip(`has an entry that goes on behind its end: ${quoted(entry.name)}`)
}
