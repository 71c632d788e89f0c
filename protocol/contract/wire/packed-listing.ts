/**
 * A listing (records/listing.ts) as it crosses the line: compressed, and as its difference from one that the node holds. A listing has a line
 * for each version, and most lines never change, so the difference is taken line by line. It is a Brotli stream of these steps:
 *
 *     0, length                 that many bytes follow
 *     1, length, offset         that many bytes are those of the base at the offset
 *
 * The first field is one byte, and the others have four, big-endian. The result is unverified: the node compares it with the signed digest.
 */
import { createHash } from 'node:crypto'
import { pipeline, Readable, type Transform } from 'node:stream'
import { constants, createBrotliCompress, createBrotliDecompress } from 'node:zlib'
import type { Bytes } from '../../runtime/bytes.js'
import { collect, joinedChunks } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'

/** A packed listing is kept in memory. One that would be larger travels like any other blob. */
export const MOST_PACKED_BYTES = 8 * 1024 * 1024

const [LITERAL, COPY] = [0, 1]
const [LITERAL_HEAD, COPY_HEAD] = [5, 9]
const NEWLINE = 10
/** A longer line is treated as several. */
const LONGEST_LINE = 1024 * 1024
const CHUNK = 256 * 1024
/** Lines of the base beyond this number are not looked for. */
const MOST_LINES = 100_000

type Span = { offset: number; length: number }

/** Throws `too_large`. */
export async function packListing(listing: Bytes, base: Bytes | undefined): Promise<Buffer> {
  const known = new Map<string, number>()
  let offset = 0
  for await (const line of base ? linesOf(base) : []) {
    if (known.size < MOST_LINES) known.set(keyOf(line), offset)
    offset += line.length
  }
  const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_SIZE_HINT]: listing.size }
  const steps = joinedChunks(stepsOf(listing, known), CHUNK)
  return collect(through(steps, createBrotliCompress({ params })), MOST_PACKED_BYTES)
}

/** Yields at most `size` bytes. Throws `corrupt`. */
export async function* unpackListing(
  packed: Uint8Array,
  size: number,
  base: Bytes | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  let pending = Buffer.alloc(0)
  let [literal, left] = [0, size]
  for await (const chunk of through([packed], createBrotliDecompress({ chunkSize: Math.min(CHUNK, size + 64) }))) {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk])
    while (pending.length > 0) {
      if (literal > 0) {
        const bytes = pending.subarray(0, literal)
        literal -= bytes.length
        pending = pending.subarray(bytes.length)
        yield bytes
        continue
      }
      const kind = pending[0]
      const head = kind === COPY ? COPY_HEAD : LITERAL_HEAD
      if (pending.length < head) break
      const length = pending.readUInt32BE(1)
      const start = kind === COPY ? pending.readUInt32BE(5) : 0
      pending = pending.subarray(head)
      left -= length
      if (left < 0 || length === 0) throw damaged()
      if (kind === LITERAL) literal = length
      else if (kind === COPY && base && start + length <= base.size) yield* base.read({ start, end: start + length })
      else throw damaged()
    }
  }
  if (left > 0 || literal > 0 || pending.length > 0) throw damaged()
}

async function* stepsOf(listing: Bytes, known: ReadonlyMap<string, number>): AsyncGenerator<Buffer, void, undefined> {
  if (known.size === 0) {
    if (listing.size > 0) yield step(LITERAL, listing.size)
    for await (const chunk of listing.read()) yield Buffer.from(chunk)
    return
  }
  let copied: Span | undefined
  for await (const line of linesOf(listing)) {
    const offset = known.get(keyOf(line))
    if (copied && offset === copied.offset + copied.length) {
      copied.length += line.length
      continue
    }
    if (copied) yield step(COPY, copied.length, copied.offset)
    copied = offset === undefined ? undefined : { offset, length: line.length }
    if (!copied) yield Buffer.concat([step(LITERAL, line.length), line])
  }
  if (copied) yield step(COPY, copied.length, copied.offset)
}

function step(kind: number, ...numbers: number[]): Buffer {
  const bytes = Buffer.alloc(1 + 4 * numbers.length, kind)
  for (const [i, number] of numbers.entries()) bytes.writeUInt32BE(number, 1 + 4 * i)
  return bytes
}

/** Each line has its line break. */
async function* linesOf(bytes: Bytes): AsyncGenerator<Buffer, void, undefined> {
  let rest = Buffer.alloc(0)
  for await (const chunk of bytes.read()) {
    if (pace.isDue) await pace.rest()
    rest = Buffer.concat([rest, chunk])
    for (let end = rest.indexOf(NEWLINE); end >= 0 || rest.length >= LONGEST_LINE; end = rest.indexOf(NEWLINE)) {
      const line = rest.subarray(0, end < 0 ? LONGEST_LINE : Math.min(end + 1, LONGEST_LINE))
      rest = rest.subarray(line.length)
      yield line
    }
  }
  if (rest.length > 0) yield rest
}

function keyOf(line: Buffer): string {
  return createHash('sha256').update(line).digest('base64')
}

/** An error on either side ends the other, and reaches the reader. */
function through(
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  codec: Transform,
): AsyncIterable<Buffer<ArrayBuffer>> {
  return pipeline(Readable.from(chunks), codec, () => undefined)
}

function damaged(): RegistryError {
  return new RegistryError('corrupt', 'A packed listing is damaged')
}
