/** Joins pieces that were compressed apart into one gzip member (RFC 1952), without compressing them again. Some clients read only one member. */
import { promisify } from 'node:util'
import { constants, crc32, deflateRaw } from 'node:zlib'

/** The magic number and the method, no flags or time, and an unknown system. */
const MEMBER_HEAD = Buffer.from('1f8b08000000000000ff', 'hex')
const EMPTY_LAST_BLOCK = Buffer.of(3, 0)
const SUMS_BYTES = 8
const ZEROS = Buffer.alloc(64 * 1024)

/** The CRC-32 and the size of the content, and then its blocks, which end at a byte boundary. */
export async function packGzipPiece(content: Uint8Array): Promise<Uint8Array> {
  const blocks = await promisify(deflateRaw)(content, { level: 4, finishFlush: constants.Z_SYNC_FLUSH })
  return Buffer.concat([sums(crc32(content), content.length), blocks])
}

/** Joins short texts and results of `packGzipPiece`. */
export async function* asOneMember(
  pieces: AsyncIterable<string | Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  let [crc, size] = [0, 0]
  yield MEMBER_HEAD
  for await (const given of pieces) {
    const piece = typeof given === 'string' ? storedPiece(Buffer.from(given)) : given
    const head = Buffer.from(piece.subarray(0, SUMS_BYTES))
    crc = joinedCrc(crc, head.readUInt32LE(0), head.readUInt32LE(4))
    size += head.readUInt32LE(4)
    yield piece.subarray(SUMS_BYTES)
  }
  yield Buffer.concat([EMPTY_LAST_BLOCK, sums(crc, size)])
}

function storedPiece(content: Buffer): Buffer {
  const head = Buffer.alloc(5)
  head.writeUInt16LE(content.length, 1)
  head.writeUInt16LE(content.length ^ 0xffff, 3)
  return Buffer.concat([sums(crc32(content), content.length), head, content])
}

/** CRC-32 is linear, so zeros can stand in for the second content. The negations undo those that `crc32` applies. */
function joinedCrc(first: number, second: number, secondSize: number): number {
  let shifted = ~first >>> 0
  for (let left = secondSize; left > 0; left -= ZEROS.length) shifted = crc32(ZEROS.subarray(0, left), shifted)
  return (~shifted ^ second) >>> 0
}

function sums(crc: number, size: number): Buffer {
  const bytes = Buffer.alloc(SUMS_BYTES)
  bytes.writeUInt32LE(crc, 0)
  bytes.writeUInt32LE(size >>> 0, 4)
  return bytes
}
