/** Compresses with zstd (RFC 8878), and joins compressed pieces of JSON into one frame without compressing them again. */
import type { Zstd } from '@hpcc-js/wasm-zstd'

const LEVEL = 3
const [RAW, REPEATED, COMPRESSED] = [0, 1, 2]
/** The magic number, no content size or checksum, and a window of 2 MiB, which is the largest that this level uses. */
const FRAME_HEAD = Buffer.from('28b52ffd0058', 'hex')
/**
 * A piece was compressed as the beginning of a frame, where the three "repeat offsets" are 1, 4 and 8 (section 3.1.1.5). These blocks bring
 * a decoder back into that state. Each has eight spaces as literals, and one match at such an offset; all its codes are in RLE mode.
 */
const RESET = Buffer.concat(
  [8, 4, 1].map((offset) =>
    block(COMPRESSED, Buffer.of((8 << 3) | 1, 0x20, 1, 0x54, 8, Math.floor(Math.log2(offset + 3)), 0, offset + 3)),
  ),
)

let library: Promise<Zstd> | undefined

function zstd(): Promise<Zstd> {
  library ??= import('@hpcc-js/wasm-zstd').then((loaded) => loaded.Zstd.load())
  return library
}

/** Equal content gives equal bytes on every machine. The frame tells its size. */
export async function packZstd(content: Uint8Array, level: 1 | typeof LEVEL = LEVEL): Promise<Uint8Array> {
  return (await zstd()).compress(content, level)
}

/** Only for results of `packZstd`, since there is no limit. */
export async function unpackOwnZstd(frame: Uint8Array): Promise<Uint8Array> {
  return (await zstd()).decompress(frame)
}

/**
 * Joins short texts and results of `packZstd`. Several frames in a row would be valid, too, but some clients read only the first. The
 * content gets some spaces before each compressed piece.
 */
export async function* asOneFrame(
  pieces: AsyncIterable<string | Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield FRAME_HEAD
  for await (const piece of pieces) yield typeof piece === 'string' ? block(RAW, Buffer.from(piece)) : continued(piece)
  // An empty raw block with the flag of the last one.
  yield Buffer.of(1, 0, 0)
}

/** The blocks of a frame, of which none is marked as the last. */
function continued(frame: Uint8Array): Buffer {
  const descriptor = frame[4] ?? 0
  const isOneSegment = (descriptor & 0x20) !== 0
  const sizeBytes = descriptor >> 6 === 0 ? Number(isOneSegment) : 1 << (descriptor >> 6)
  const blocks = Buffer.concat([RESET, frame.subarray(5 + Number(!isOneSegment) + sizeBytes)])
  for (let at = 0; at < blocks.length;) {
    const header = blocks.readUIntLE(at, 3)
    at = blocks.writeUIntLE(header & ~1, at, 3) + (((header >> 1) & 3) === REPEATED ? 1 : header >> 3)
  }
  return blocks
}

function block(type: number, content: Buffer): Buffer {
  const header = Buffer.alloc(3)
  header.writeUIntLE((content.length << 3) | (type << 1), 0, 3)
  return Buffer.concat([header, content])
}
