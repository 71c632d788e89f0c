/** Gzipped tar archives that unpack to hundreds of megabytes. The part that repeats is compressed only once, which saves seconds. */
import { constants, crc32, deflateRawSync, gzipSync } from 'node:zlib'
import { type Entry, tar } from '../support/tar-writer.js'

const MIB = 1024 * 1024
const NO_END = Buffer.alloc(0)
const GZIP_HEADER_BYTES = 10

/** An archive with a file of zeros between the entries `before` and `after`. */
export function withZeros(before: Entry[], name: string, mebibytes: number, after: Entry[] = []): Buffer {
  const size = `${(mebibytes * MIB).toString(8).padStart(11, '0')} `
  const head = tar([...before, { name, size }], NO_END)
  return gzipped([head, ...repeated(Buffer.alloc(1), mebibytes * MIB), tar(after)], constants.Z_DEFAULT_COMPRESSION)
}

/** An archive in which `count` empty entries follow the entries `before`. */
export function withEmptyEntries(before: Entry[], name: string, count: number): Buffer {
  return gzipped([tar(before, NO_END), ...repeated(tar([{ name }], NO_END), count), tar([])], constants.Z_BEST_SPEED)
}

/** The length of `unit` must divide a mebibyte. */
function repeated(unit: Buffer, times: number): Buffer[] {
  const [chunk, bytes] = [Buffer.alloc(MIB, unit), unit.length * times]
  return [...Array.from({ length: Math.floor(bytes / MIB) }, () => chunk), chunk.subarray(0, bytes % MIB)]
}

/** Deflate blocks that end with a full flush can be joined in any order. The result is one gzip member. */
function gzipped(chunks: Buffer[], level: number): Buffer {
  const blocks = new Map<Buffer, Buffer>()
  const parts: Buffer[] = [gzipSync('').subarray(0, GZIP_HEADER_BYTES)]
  let [checksum, bytes] = [0, 0]
  for (const chunk of chunks.filter(({ length }) => length > 0)) {
    const block = blocks.get(chunk) ?? deflateRawSync(chunk, { level, finishFlush: constants.Z_FULL_FLUSH })
    blocks.set(chunk, block)
    parts.push(block)
    checksum = crc32(chunk, checksum)
    bytes += chunk.length
  }
  const trailer = Buffer.alloc(8)
  trailer.writeUInt32LE(checksum, 0)
  trailer.writeUInt32LE(bytes, 4)
  return Buffer.concat([...parts, deflateRawSync(''), trailer])
}
