/** Writes .xz and .zst files, for tests. Their content is stored without compression, except that zstd shortens blocks of zeros. */
import { crc32 } from 'node:zlib'

const XZ_MAGIC = Buffer.from([0xfd, 0x37, 0x7a, 0x58, 0x5a, 0])
/** No check of the content. */
const XZ_FLAGS = Buffer.from([0, 0])
const ZSTD_MAGIC = Buffer.from([0x28, 0xb5, 0x2f, 0xfd])
const XZ_CHUNK = 64 * 1024
const ZSTD_BLOCK = 128 * 1024

/** A stream with one block (https://tukaani.org/xz/xz-file-format.txt). */
export function xz(content: Uint8Array): Buffer {
  // LZMA2 with a dictionary of 8 MiB.
  const header = summed(Buffer.from([2, 0, 0x21, 1, 22, 0, 0, 0]))
  const chunks: Buffer[] = []
  for (let at = 0; at < content.length; at += XZ_CHUNK) {
    const chunk = content.subarray(at, at + XZ_CHUNK)
    // The first chunk begins with an empty dictionary.
    chunks.push(Buffer.from([at === 0 ? 1 : 2, (chunk.length - 1) >> 8, chunk.length - 1]), Buffer.from(chunk))
  }
  const block = Buffer.concat([header, ...chunks, Buffer.alloc(1)])
  const index = summed(padded(Buffer.from([0, 1, ...varint(block.length), ...varint(content.length)])))
  const footer = Buffer.concat([Buffer.alloc(4), XZ_FLAGS])
  footer.writeUInt32LE(index.length / 4 - 1)
  return Buffer.concat([
    XZ_MAGIC,
    summed(XZ_FLAGS),
    padded(block),
    index,
    summed(footer).subarray(6),
    footer,
    Buffer.from('YZ'),
  ])
}

/** A frame (RFC 8878). */
export function zstd(content: Uint8Array): Buffer {
  const blocks: Buffer[] = []
  for (let at = 0; at < content.length; at += ZSTD_BLOCK) {
    const block = Buffer.from(content.subarray(at, at + ZSTD_BLOCK))
    const isZero = block.equals(Buffer.alloc(block.length))
    blocks.push(blockHeader(block.length, isZero ? 1 : 0, false), isZero ? Buffer.alloc(1) : block)
  }
  // A window of 8 MiB.
  return Buffer.concat([ZSTD_MAGIC, Buffer.from([0, 13 << 3]), ...blocks, blockHeader(0, 0, true)])
}

function blockHeader(size: number, type: number, isLast: boolean): Buffer {
  const header = Buffer.alloc(3)
  header.writeUIntLE((size << 3) | (type << 1) | Number(isLast), 0, 3)
  return header
}

function summed(bytes: Buffer): Buffer {
  const sum = Buffer.alloc(4)
  sum.writeUInt32LE(crc32(bytes))
  return Buffer.concat([bytes, sum])
}

function padded(bytes: Buffer): Buffer {
  return Buffer.concat([bytes, Buffer.alloc((4 - (bytes.length % 4)) % 4)])
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]
}
