/** Streams of chunks: to and from bytes in memory, copied, and hashed on their way. */
import { RegistryError } from './errors.js'

/** A stream of one chunk. */
export async function* singleChunk(chunk: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  yield chunk
}

/** In bytes. The C library keeps the memory of small buffers after use, so the chunks of a long stream are joined into blocks early. */
const BLOCK = 1024 * 1024

/**
 * Reads a stream into new memory. If there are more than `limit` bytes, throws the error that `tooLong` creates, by default `too_large`.
 */
export async function collect(
  chunks: AsyncIterable<Uint8Array>,
  limit = Number.POSITIVE_INFINITY,
  tooLong: () => Error = () => new RegistryError('too_large', `The body is larger than ${limit} bytes`),
): Promise<Buffer> {
  const blocks: Buffer[] = []
  const collected: Buffer[] = []
  let [size, inBlocks] = [0, 0]
  for await (const chunk of chunks) {
    size += chunk.length
    if (size > limit) throw tooLong()
    // Copies the chunk, because it may be valid only until the next one is requested.
    collected.push(Buffer.from(chunk))
    if (size - inBlocks < BLOCK) continue
    blocks.push(Buffer.concat(collected.splice(0)))
    inBlocks = size
  }
  return Buffer.concat([...blocks, ...collected], size)
}

/** Copies each chunk for a reader that reads ahead, such as a stream of Node: a chunk is valid only until the next one is requested. */
export async function* copiedChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer, void, undefined> {
  for await (const chunk of chunks) yield Buffer.from(chunk)
}

/**
 * Frees the memory of each chunk as soon as the next one is requested. Otherwise a fast upload causes a full garbage collection every 30 MB,
 * which costs more than receiving them. Nothing else may hold the chunks.
 */
export async function* freedAfterUse(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    yield chunk
    const { buffer } = chunk
    // A chunk that shares its memory, as small ones do, is left to the collector.
    if (buffer instanceof ArrayBuffer && chunk.length === buffer.byteLength && chunk.length > 0) buffer.transfer(0)
  }
}

/** Passes the chunks on, and adds each to the hash. */
export async function* hashed(
  chunks: AsyncIterable<Uint8Array>,
  hash: { update(chunk: Uint8Array): unknown },
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    hash.update(chunk)
    yield chunk
  }
}

/** Joins small chunks until they have at least this many bytes. The chunks must stay valid after the next one is requested. */
export async function* joinedChunks(
  chunks: AsyncIterable<Uint8Array>,
  bytes: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  let [collected, size]: [Uint8Array[], number] = [[], 0]
  for await (const chunk of chunks) {
    collected.push(chunk)
    size += chunk.length
    if (size < bytes) continue
    yield collected.length === 1 ? chunk : Buffer.concat(collected)
    ;[collected, size] = [[], 0]
  }
  if (size > 0) yield Buffer.concat(collected)
}
