/**
 * Lists the entries of any zip archive that Java or Python would open, to look into it: with a script before it or a signature behind it,
 * with repeated or odd names, and of any size. It holds two small windows of the archive in memory. archive/zip.ts is the strict reader,
 * for archives that are being published.
 */
import { Readable } from 'node:stream'
import { createInflateRaw, inflateRawSync } from 'node:zlib'
import { MAX_32, parseExtra, readUInt64 } from '../archive/zip-extra.js'
import { brokenZip } from '../archive/zip-range.js'
import { type ByteSpan, beginning, partOf } from './span.js'

export interface AnyZipEntry {
  name: string
  /** In bytes, after unpacking. */
  size: number
  /** Yields exactly `size` bytes, or throws `invalid`. */
  read(): AsyncIterable<Uint8Array>
}

export interface ZipReading {
  signal: AbortSignal
  /** Called with the number of bytes that are about to be loaded. Entries can share their bytes, so there can be more than the archive has. */
  onLoad: (bytes: number) => void
}

interface PackedEntry {
  size: number
  compressed: number
  offset: number
  method: number
}

/** Entries up to this size are unpacked in one call, and larger ones off the main thread. */
const WINDOW = 256 * 1024
/** The comment at the end of an archive has at most 65,535 bytes, and some programs append a signature. */
const END_BYTES = 1024 * 1024
const [END, LOCATOR, WIDE_END, HEADER, LOCAL_HEADER] = [22, 20, 56, 46, 30]
const [STORED, DEFLATED, ENCRYPTED] = [0, 8, -1]

/** Folders are left out. Throws `invalid`. */
export async function* entriesOfZip(span: ByteSpan, reading: ZipReading): AsyncIterable<AnyZipEntry> {
  const [directory, contents] = [new SpanWindow(span, reading), new SpanWindow(span, reading)]
  const { first, end, shift } = await findDirectory(directory)
  for (let at = first; at < end;) {
    const header = await directory.bytes(at, HEADER)
    if (header.toString('latin1', 0, 4) !== 'PK\x01\x02')
      throw brokenZip('has something else than entries in its directory')
    const [nameLength, extraLength] = [header.readUInt16LE(28), header.readUInt16LE(30)]
    const rest = await directory.bytes(at + HEADER, nameLength + extraLength)
    at += HEADER + rest.length + header.readUInt16LE(32)
    const name = rest.toString('utf8', 0, nameLength)
    const said = { size: header.readUInt32LE(24), compressed: header.readUInt32LE(20), offset: header.readUInt32LE(42) }
    const isWide = Object.values(said).includes(MAX_32)
    const { size, compressed, offset } = isWide ? parseExtra(rest.subarray(nameLength), { ...said, name }) : said
    const method = header.readUInt16LE(8) & 1 ? ENCRYPTED : header.readUInt16LE(10)
    const packed = { size, compressed, offset: offset + shift, method }
    // Some programs for Windows write backslashes.
    const path = name.replaceAll('\\', '/')
    if (!path.endsWith('/')) yield { name: path, size, read: () => exactly(size, unpack(contents, packed)) }
  }
}

/** `shift`: the length of what stands before the archive, which its offsets do not count. */
async function findDirectory(window: SpanWindow): Promise<{ first: number; end: number; shift: number }> {
  for (const length of [1024, END_BYTES]) {
    const start = Math.max(0, window.size - length)
    const tail = await window.bytes(start, window.size - start)
    const at = tail.length < END ? -1 : tail.lastIndexOf('PK\x05\x06', tail.length - END, 'latin1')
    if (at < 0) continue
    const wideAt = start + at - LOCATOR - WIDE_END
    const wide = wideAt < 0 ? undefined : await window.bytes(wideAt, WIDE_END)
    const [end, size, offset] =
      wide?.toString('latin1', 0, 4) === 'PK\x06\x06'
        ? [wideAt, readUInt64(wide, 40), readUInt64(wide, 48)]
        : [start + at, tail.readUInt32LE(at + 12), tail.readUInt32LE(at + 16)]
    const shift = end - size - offset
    // An archive that was cut may end with an archive that it stores, whose own end must not be taken for the whole.
    if (shift > 0 && (await window.bytes(0, 4)).toString('latin1') === 'PK\x03\x04') break
    return { first: end - size, end, shift }
  }
  throw brokenZip('has no directory: it is not a zip file, or was cut')
}

async function* unpack(window: SpanWindow, entry: PackedEntry): AsyncIterable<Uint8Array> {
  const { size, compressed, offset, method } = entry
  if (method !== STORED && method !== DEFLATED)
    throw brokenZip('has an entry that is encrypted, or packed in another way than deflate')
  const header = await window.bytes(offset, LOCAL_HEADER)
  const start = offset + LOCAL_HEADER + header.readUInt16LE(26) + header.readUInt16LE(28)
  if (method === STORED) return yield* window.chunks(start, compressed)
  try {
    if (Math.max(size, compressed) <= WINDOW)
      return yield inflateRawSync(await window.bytes(start, compressed), { maxOutputLength: size + 1 })
    const source = Readable.from(window.chunks(start, compressed), { highWaterMark: 1 })
    const inflater = createInflateRaw({ chunkSize: WINDOW })
    source.on('error', (error) => inflater.destroy(error)).pipe(inflater)
    try {
      yield* inflater
    } finally {
      source.destroy()
    }
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : ''
    throw /^Z_|^ERR_BUFFER_TOO_LARGE$/.test(code) ? brokenZip('has an entry that cannot be unpacked', error) : error
  }
}

async function* exactly(size: number, chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let left = size
  for await (const chunk of chunks) {
    left -= chunk.length
    if (left < 0) break
    yield chunk
  }
  if (left !== 0) throw brokenZip('has an entry of another size than it says')
}

/** Reads ahead, since most reads are short and follow each other. What it returns stays valid. */
class SpanWindow {
  readonly size: number
  readonly #span: ByteSpan
  readonly #reading: ZipReading
  #loaded: { start: number; bytes: Buffer } = { start: 0, bytes: Buffer.alloc(0) }

  constructor(span: ByteSpan, reading: ZipReading) {
    this.size = span.end - span.start
    this.#span = span
    this.#reading = reading
  }

  async bytes(start: number, length: number): Promise<Buffer> {
    if (start < 0 || start + length > this.size) throw brokenZip('names bytes that it does not have')
    let loaded = this.#loaded
    if (start < loaded.start || start + length > loaded.start + loaded.bytes.length) {
      const from = this.size <= WINDOW ? 0 : start
      const wanted = Math.min(Math.max(length, WINDOW), this.size - from)
      this.#reading.onLoad(wanted)
      loaded = { start: from, bytes: await beginning(partOf(this.#span, from, wanted), wanted, this.#reading.signal) }
      this.#loaded = loaded
    }
    return loaded.bytes.subarray(start - loaded.start, start - loaded.start + length)
  }

  async *chunks(start: number, length: number): AsyncIterable<Buffer> {
    for (let at = 0; at < length; at += WINDOW) yield await this.bytes(start + at, Math.min(WINDOW, length - at))
  }
}
