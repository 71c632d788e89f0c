/**
 * The text of a list, such as a Packages file, in memory. The entries are divided into shards by the names of their packages. After a change
 * only the shards that it concerns are put together and compressed again, so a change costs little even in a large repository.
 */

import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { constants, crc32, deflateRaw } from 'node:zlib'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { ListEntry, ListFrame } from '../../../protocol/format/index-set.js'
import { unpackList } from '../../../protocol/registry/kinds/unpack-list.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { fnv1a } from '../../../protocol/runtime/hash32.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'

const deflate = promisify(deflateRaw)

/** Average number of packages in a shard at which the number of shards is doubled. */
const FULL = 128
const NOTHING = Buffer.alloc(0)
/** Bytes of a text that a format can read again. */
const SHORT = 64 * 1024
/** Bytes that are copied or hashed without a pause. */
const AT_ONCE = 4 * 1024 * 1024

interface PackageText {
  text: Buffer
  entries: number
}

interface JoinedText {
  plain: Buffer
  deflated: Buffer | undefined
}

interface Shard {
  packages: Map<string, PackageText>
  /** The joined text, in several parts if it is very long; undefined after a change. */
  joined: JoinedText[] | undefined
}

interface ListTextOptions {
  separator: string
  isCompressed: boolean
  /** A list whose entries this one has, too. */
  repeated?: ListText | undefined
}

export class ListText {
  #shards: Shard[] = [emptyShard()]
  #packages = 0
  #entries = 0
  #bytes = 0
  /** Number of changes so far, and at the time when the text was last read. */
  #changes = 1
  #read = 0
  readonly #separator: Buffer
  readonly #isCompressed: boolean
  readonly #repeated: ListText | undefined

  constructor({ separator, isCompressed, repeated }: ListTextOptions) {
    this.#separator = Buffer.from(separator)
    this.#isCompressed = isCompressed
    this.#repeated = repeated
  }

  get entries(): number {
    return this.#entries + (this.#repeated?.entries ?? 0)
  }

  /** Without those of the list that this one repeats. */
  get ownEntries(): number {
    return this.#entries
  }

  /** Approximate memory use. */
  get bytes(): number {
    return this.#bytes
  }

  /** Whether the text has changed since it was last read. */
  get isChanged(): boolean {
    return this.#read !== this.#revision
  }

  get #revision(): number {
    return this.#changes + (this.#repeated ? this.#repeated.#revision : 0)
  }

  /** Replaces the entries of a package. Returns whether that changes the text. */
  set(name: string, contents: readonly (string | Uint8Array)[]): boolean {
    const shard = this.#shardOf(name)
    const before = shard.packages.get(name)
    const text = this.#join(
      contents.map((content) => (Buffer.isBuffer(content) ? content : Buffer.from(content as string))),
    )
    if (before ? before.entries === contents.length && before.text.equals(text) : contents.length === 0) return false
    if (contents.length === 0) shard.packages.delete(name)
    else shard.packages.set(name, { text, entries: contents.length })
    shard.joined = undefined
    this.#changes++
    this.#packages += Number(contents.length > 0) - Number(before !== undefined)
    this.#entries += contents.length - (before?.entries ?? 0)
    this.#bytes += text.length - (before?.text.length ?? 0)
    if (this.#packages > FULL * this.#shards.length) this.#divide()
    return true
  }

  /** Identifies the entries. */
  async digest(): Promise<string> {
    const sha256 = createHash('sha256')
    for await (const { plain } of this.#pieces({})) await inSlices(plain, (slice) => sha256.update(slice))
    return sha256.digest('hex')
  }

  /**
   * The whole text as it is stored. Afterwards `plain` describes the text before compression. `before`: pieces that come first; whoever
   * makes them adds their text to `plain`.
   */
  async *read(
    frame: ListFrame,
    plain: PlainText,
    before?: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    if (this.#isCompressed) yield GZIP_HEADER
    if (before) yield* before
    const separator = await this.#piece(this.#separator)
    let isFirst = true
    for await (const piece of this.#pieces(frame)) {
      const isBetween = piece.isShard && !isFirst && this.#separator.length > 0
      if (isBetween) plain.add(this.#separator)
      if (isBetween) yield separator
      if (piece.isShard) isFirst = false
      await inSlices(piece.plain, (slice) => plain.add(slice))
      if (piece.stored.length > 0) yield piece.stored
    }
    if (this.#isCompressed) yield plain.gzipTrailer()
    this.#read = this.#revision
  }

  async *#pieces({
    head,
    tail,
  }: ListFrame): AsyncGenerator<{ plain: Uint8Array; stored: Uint8Array; isShard: boolean }> {
    const frame = async (text: string | Uint8Array = '') => {
      const plain = Buffer.from(text as string)
      return { plain, stored: await this.#piece(plain), isShard: false }
    }
    yield frame(head)
    for (const shard of [...(this.#repeated ? this.#repeated.#shards : []), ...this.#shards]) {
      if (shard.packages.size === 0) continue
      for (const { plain, deflated } of shard.joined ?? (await this.#joinShard(shard)))
        yield { plain, stored: deflated ?? plain, isShard: true }
    }
    yield frame(tail)
  }

  /** The text of a very large package is a part of its own, so that it is not copied. */
  async #joinShard(shard: Shard): Promise<JoinedText[]> {
    const joined: JoinedText[] = []
    let part: PackageText[] = []
    let bytes = 0
    for (const [, one] of [...shard.packages].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (part.length > 0 && bytes + one.text.length > AT_ONCE) {
        joined.push(await this.#joinPart(part))
        part = []
        bytes = 0
      }
      part.push(one)
      bytes += one.text.length
    }
    joined.push(await this.#joinPart(part))
    shard.joined = joined
    return joined
  }

  async #joinPart(packages: readonly PackageText[]): Promise<JoinedText> {
    const plain = this.#join(packages.map(({ text }) => text))
    // Each package's text becomes a part of the joined text, so that it is in memory once.
    let at = 0
    for (const one of packages) {
      const end = at + one.text.length
      one.text = plain.subarray(at, end)
      at = end + this.#separator.length
    }
    return { plain, deflated: this.#isCompressed ? await this.#piece(plain) : undefined }
  }

  /** A piece as stored. */
  async #piece(plain: Buffer): Promise<Buffer> {
    return this.#isCompressed ? compressPiece(plain) : plain
  }

  #join(texts: readonly Buffer[]): Buffer {
    if (texts.length === 1 && texts[0]) return texts[0]
    if (this.#separator.length === 0) return Buffer.concat(texts)
    return Buffer.concat(texts.flatMap((text, i) => (i === 0 ? [text] : [this.#separator, text])))
  }

  #shardOf(name: string): Shard {
    const found = this.#shards[(fnv1a(name) >>> 0) % this.#shards.length]
    if (!found) throw new Error('a list has at least one shard')
    return found
  }

  #divide(): void {
    const before = this.#shards
    this.#shards = Array.from({ length: 2 * before.length }, emptyShard)
    for (const { packages } of before) for (const [name, text] of packages) this.#shardOf(name).packages.set(name, text)
  }
}

/** Puts an entry together, with pauses if it comes in pieces. */
export async function entryBytes(content: ListEntry['content']): Promise<Uint8Array> {
  if (typeof content === 'string') return Buffer.from(content)
  if (content instanceof Uint8Array) return content
  const chunks: Buffer[] = []
  let text = ''
  for (const piece of content) {
    text += piece
    if (text.length > SHORT) {
      chunks.push(Buffer.from(text))
      text = ''
    }
    if (pace.isDue) await pace.rest()
  }
  return Buffer.concat([...chunks, Buffer.from(text)])
}

async function inSlices(bytes: Uint8Array, use: (slice: Uint8Array) => unknown): Promise<void> {
  for (let at = 0; at < bytes.length; at += AT_ONCE) {
    if (pace.isDue) await pace.rest()
    use(bytes.subarray(at, at + AT_ONCE))
  }
}

/** Pieces end at a byte boundary and do not refer to each other, so they can be put together in any order. */
export async function compressPiece(plain: Uint8Array): Promise<Buffer> {
  return plain.length === 0 ? NOTHING : deflate(plain, { finishFlush: constants.Z_FULL_FLUSH })
}

/** Measures the text of a list before compression, while the list is read. */
export class PlainText {
  #sha256 = createHash('sha256')
  #crc = 0
  #size = 0
  #short: Buffer[] = []

  add(text: Uint8Array): void {
    this.#sha256.update(text)
    this.#crc = crc32(text, this.#crc)
    this.#size += text.length
    if (this.#size <= SHORT) this.#short.push(Buffer.from(text))
    else this.#short = []
  }

  /** A measurement that goes on from here on its own. Call it before `end`. */
  copy(): PlainText {
    const copy = new PlainText()
    copy.#sha256 = this.#sha256.copy()
    copy.#crc = this.#crc
    copy.#size = this.#size
    copy.#short = [...this.#short]
    return copy
  }

  /** The text itself, if it is short. */
  get text(): string | undefined {
    return this.#size <= SHORT ? Buffer.concat(this.#short).toString() : undefined
  }

  /** To be called once, at the end. */
  end(): { digest: Digest; size: number } {
    return { digest: this.#sha256.digest('hex') as Digest, size: this.#size }
  }

  gzipTrailer(): Uint8Array {
    return gzipTrailer(this.#crc, this.#size)
  }
}

/** An empty last block, the checksum, and the length (RFC 1952). */
function gzipTrailer(crc: number, size: number): Buffer {
  const trailer = Buffer.alloc(TRAILER_BYTES)
  trailer.writeUInt16LE(LAST_BLOCK, 0)
  trailer.writeUInt32LE(crc, 2)
  trailer.writeUInt32LE(size % 2 ** 32, 6)
  return trailer
}

/** One gzip member of a text that arrives in chunks. `plain` measures the text. */
export async function* compressedText(
  text: AsyncIterable<Uint8Array>,
  plain: PlainText,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield GZIP_HEADER
  for await (const chunk of text) {
    plain.add(chunk)
    yield await compressPiece(chunk)
  }
  yield plain.gzipTrailer()
}

/** Puts bytes around the pieces of a stored list. It is unpacked only for the checksum, which costs far less than compressing it. */
export async function enclosedList(head: Uint8Array, list: Bytes, tail: Uint8Array): Promise<Buffer> {
  let [crc, size] = [crc32(head), head.length + tail.length]
  for await (const text of unpackList('.gz', list)) {
    crc = crc32(text, crc)
    size += text.length
  }
  const pieces = (await collect(list.read())).subarray(GZIP_HEADER.length, -TRAILER_BYTES)
  const trailer = gzipTrailer(crc32(tail, crc), size)
  return Buffer.concat([GZIP_HEADER, await compressPiece(head), pieces, await compressPiece(tail), trailer])
}

/** Deflate, without a name and a time, so that the same text leads to the same bytes. */
export const GZIP_HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])
/** A last block without contents (RFC 1951, section 3.2.6). */
const LAST_BLOCK = 0x0003
const TRAILER_BYTES = 10

function emptyShard(): Shard {
  return { packages: new Map(), joined: undefined }
}
