/**
 * Reads the body of a publish request: the length of the metadata (32 bits, little-endian), the metadata in JSON, the length of the .crate
 * file, and the file. Nothing may follow.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'

const LENGTH_BYTES = 4

/** Call `document`, `length` and `rest` once each, in this order. Always call `close` at the end. */
export class Frames {
  readonly #body: AsyncIterator<Uint8Array>
  readonly #total: number
  /** The unread part of the current chunk. Valid until the next chunk is requested. */
  #chunk: Uint8Array = new Uint8Array(0)
  #ended = false

  /** `total`: the Content-Length of the body, if known. */
  constructor(body: AsyncIterable<Uint8Array>, total = Number.POSITIVE_INFINITY) {
    this.#body = body[Symbol.asyncIterator]()
    this.#total = total
  }

  /** The metadata. Throws `too_large` before it reads more than `limit` bytes. */
  async document(limit: number): Promise<Buffer> {
    const length = await this.length()
    if (length > limit) throw new RegistryError('too_large', `The metadata of a publish has at most ${limit} bytes`)
    return this.#exactly(length)
  }

  async length(): Promise<number> {
    const length = (await this.#exactly(LENGTH_BYTES)).readUInt32LE()
    if (length > this.#total) throw broken(`says that ${length} bytes follow, and is shorter than that`)
    return length
  }

  /** Yields the next `length` bytes, and throws `invalid` if any follow. Each chunk is valid until the next one is requested. */
  async *rest(length: number): AsyncGenerator<Uint8Array, void, undefined> {
    for (let left = length; left > 0;) {
      const part = await this.#some(left)
      left -= part.length
      yield part
    }
    while (this.#chunk.length === 0) if (!(await this.#next())) return
    throw broken('goes on behind the crate')
  }

  /** Tells the body that the rest of it will not be read. */
  async close(): Promise<void> {
    if (!this.#ended) await this.#body.return?.()
  }

  async #exactly(length: number): Promise<Buffer> {
    const bytes = Buffer.alloc(length)
    for (let filled = 0; filled < length;) {
      const part = await this.#some(length - filled)
      bytes.set(part, filled)
      filled += part.length
    }
    return bytes
  }

  async #some(most: number): Promise<Uint8Array> {
    while (this.#chunk.length === 0) if (!(await this.#next())) throw broken('ends before it is complete')
    const part = this.#chunk.subarray(0, most)
    this.#chunk = this.#chunk.subarray(part.length)
    return part
  }

  async #next(): Promise<boolean> {
    const next = await this.#body.next()
    this.#ended = next.done === true
    if (next.done) return false
    this.#chunk = next.value
    return true
  }
}

function broken(how: string): RegistryError {
  return new RegistryError('invalid', `The body of the publish ${how}`, { code: 'invalid_frames' })
}
