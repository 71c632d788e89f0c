/**
 * Visits what a compressed part of a file contains, as it is unpacked: the entries of a tar or cpio archive, or a single file. Size and
 * compression ratio are limited, and everything runs off the main thread or in small pieces.
 */

import { pace } from '../../protocol/runtime/reading/pace.js'
import { type Packing, Unpacking } from '../../protocol/runtime/unpacking.js'
import { type InflateLimits, InflateMeter, Inflater } from '../archive/gunzip.js'
import { type TarFile, TarReader } from '../archive/tar.js'
import { brokenArchive, isZero, parseHeader } from '../archive/tar-header.js'
import { CPIO_MAGIC, CpioReader } from './cpio.js'
import { type ByteSpan, partOf, readSpan } from './span.js'
import { type EntryVisitor, plain } from './visitor.js'

/** Text compresses well. Zeros compress a thousandfold, so small files may exceed the ratio. */
const INFLATE: InflateLimits = { bytes: 4 * 1024 ** 3, ratio: 200, ratioFrom: 64 * 1024 * 1024 }
const MAX_NAME = 4096
/** No real limit: the visitor or the deadline ends the walk. */
const MAX_ENTRIES = 100_000_000
/** The size of a tar header, which tells what the content is. */
const SAMPLE = 512
/** The bytes of gzip between two pauses of a visitor. They unpack to at most 32 MiB. */
const GZIP_STEP = 32 * 1024

/** `none`: the span is a tar or cpio archive itself. */
export type SpanPacking = 'none' | 'gz' | Packing

const MAGICS: [Exclude<SpanPacking, 'none'>, Buffer][] = [
  ['gz', Buffer.from('1f8b08', 'hex')],
  ['xz', Buffer.from('fd377a585a00', 'hex')],
  ['zst', Buffer.from('28b52ffd', 'hex')],
]

/** `sample`: the first bytes, as many as a tar header has. undefined: no archive that can be read. */
export function packingOf(sample: Buffer): SpanPacking | undefined {
  return (
    MAGICS.find(([, magic]) => sample.subarray(0, magic.length).equals(magic))?.[0] ??
    (isTar(sample) || isCpio(sample) ? 'none' : undefined)
  )
}

export interface UnpackOptions {
  packing: SpanPacking
  /** The name of the only file, if the content is no archive. */
  name: string
  /** Put before the paths of an archive's entries; '' or with a trailing slash. */
  folder: string
  signal: AbortSignal
  /** The unpacked size from which the ratio is limited. Default: 64 MiB. */
  ratioFrom?: number
  /** See `TarLimits.needsEndMark`. Default: no. */
  needsEndMark?: boolean
}

/** Throws `invalid`, and whatever the visitor throws. */
export async function visitUnpacked(span: ByteSpan, visitor: EntryVisitor, options: UnpackOptions): Promise<void> {
  const { packing, signal, ratioFrom = INFLATE.ratioFrom } = options
  const limits = { ...INFLATE, ratioFrom }
  const content = new UnpackedContent(visitor, options)
  const meter = new InflateMeter(limits)
  const metered = (bytes: Uint8Array) => {
    meter.wrote(bytes.length)
    content.write(bytes)
    return visitor.catchUp?.()
  }
  const unpacker =
    packing === 'none'
      ? undefined
      : packing === 'gz'
        ? new Inflater((bytes) => content.write(bytes), limits)
        : new Unpacking(packing, metered)
  try {
    for await (const chunk of readSpan(span, signal)) {
      meter.read(chunk.length)
      const step = packing === 'gz' ? GZIP_STEP : chunk.length
      for (let at = 0; at < chunk.length; at += step) {
        signal.throwIfAborted()
        if (unpacker) await unpacker.write(chunk.subarray(at, at + step))
        else content.write(chunk)
        await visitor.catchUp?.()
        if (pace.isDue) await pace.rest()
      }
    }
    await unpacker?.end()
    content.end()
    if (unpacker instanceof Inflater) await requirePadding(partOf(span, unpacker.consumed, span.end), signal)
  } finally {
    unpacker?.close()
  }
}

/** Python skips the zeros behind a member of gzip, and unpacks the members that follow them. */
async function requirePadding(rest: ByteSpan, signal: AbortSignal): Promise<void> {
  if (rest.start >= rest.end) return
  for await (const chunk of readSpan(rest, signal)) {
    if (!isZero(chunk)) throw brokenArchive('goes on behind its end')
    if (pace.isDue) await pace.rest()
  }
}

interface ContentReader {
  write(chunk: Uint8Array): void
  end(): void
}

/** Chooses the reader by the first bytes of the content. */
class UnpackedContent {
  readonly #visitor: EntryVisitor
  readonly #options: UnpackOptions
  #sample = Buffer.alloc(0)
  #reader: ContentReader | undefined

  constructor(visitor: EntryVisitor, options: UnpackOptions) {
    this.#visitor = visitor
    this.#options = options
  }

  write(bytes: Uint8Array): void {
    if (this.#reader) this.#reader.write(bytes)
    else {
      this.#sample = Buffer.concat([this.#sample, bytes])
      if (this.#sample.length >= SAMPLE) this.#begin()
    }
  }

  end(): void {
    if (!this.#reader) this.#begin()
    this.#reader?.end()
  }

  #begin(): void {
    const { name } = this.#options
    const reader = isTar(this.#sample)
      ? tarReader(this.#visitor, this.#options)
      : isCpio(this.#sample)
        ? new CpioReader(this.#visitor, MAX_ENTRIES)
        : new SingleFile(this.#visitor, name)
    this.#reader = reader
    reader.write(this.#sample)
    this.#sample = Buffer.alloc(0)
  }
}

function tarReader(visitor: EntryVisitor, { folder, needsEndMark = false }: UnpackOptions): ContentReader {
  const entryOf = (file: TarFile) => ({ ...file, path: folder + plain(file.path), isFile: true })
  return new TarReader(
    {
      file: (file) => visitor.entry(entryOf(file)),
      content: (file, bytes) => visitor.content(entryOf(file), bytes),
      part: (file, bytes) => visitor.part?.(entryOf(file), bytes),
      link: (path, sum, isHard) => {
        visitor.entry({ path: folder + plain(path), size: 0, modified: 0, isFile: false, sum })
        visitor.link?.(folder + plain(path), sum, isHard)
      },
    },
    { entries: MAX_ENTRIES, name: MAX_NAME, isOnlyRead: true, needsEndMark },
  )
}

/** A compressed file that is no archive. Its size is known only at its end, so it is visited then. */
class SingleFile implements ContentReader {
  readonly #visitor: EntryVisitor
  readonly #name: string
  readonly #first: Buffer[] = []
  #kept = 0
  #size = 0

  constructor(visitor: EntryVisitor, name: string) {
    this.#visitor = visitor
    this.#name = name
  }

  write(chunk: Uint8Array): void {
    this.#size += chunk.length
    this.#visitor.single?.(chunk)
    const part = chunk.subarray(0, MAX_SINGLE - this.#kept)
    if (part.length === 0) return
    this.#kept += part.length
    this.#first.push(Buffer.from(part))
  }

  end(): void {
    const entry = { path: this.#name, size: this.#size, modified: 0, isFile: true }
    const wanted = this.#visitor.entry(entry)
    if (wanted !== undefined) this.#visitor.content(entry, Buffer.concat(this.#first).subarray(0, wanted))
  }
}

const MAX_SINGLE = 1024 * 1024

function isCpio(sample: Buffer): boolean {
  return CPIO_MAGIC.test(sample.toString('latin1', 0, 6))
}

function isTar(sample: Buffer): boolean {
  if (sample.length < SAMPLE) return false
  try {
    return parseHeader(sample.subarray(0, SAMPLE)).name !== ''
  } catch {
    return false
  }
}
