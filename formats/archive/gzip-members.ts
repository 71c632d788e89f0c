/** Reads gzip data member by member (RFC 1952), for formats that hash or sign single members. An ordinary gunzip hides their borders. */
import { finished } from 'node:stream/promises'
import { crc32, createInflateRaw, type InflateRaw } from 'node:zlib'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type InflateLimits, InflateMeter } from './gunzip.js'
import { brokenArchive } from './tar-header.js'

const MAGIC = Buffer.from([0x1f, 0x8b, 8])
const Flag = { HeaderSum: 2, Extra: 4, Name: 8, Comment: 16, Reserved: 0xe0 } as const
const TEXT_BYTES = 1024

export function isGzip(beginning: Uint8Array): boolean {
  return MAGIC.equals(beginning.subarray(0, MAGIC.length))
}

/** Always call `close` at the end. */
export class GzipMembers {
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #meter: InflateMeter
  #rest: Uint8Array = new Uint8Array(0)

  /** The limits are for all members together. */
  constructor(body: AsyncIterable<Uint8Array>, limits: InflateLimits) {
    this.#chunks = body[Symbol.asyncIterator]()
    this.#meter = new InflateMeter(limits)
  }

  /** Yields the compressed bytes of the next member, and gives its content to `sink`. Throws `invalid`, and what `sink` throws. */
  async *next(sink: (content: Uint8Array) => void): AsyncGenerator<Uint8Array, void, undefined> {
    yield await this.#header()
    let [sum, size] = [0, 0]
    yield* this.#deflated((content) => {
      this.#meter.wrote(content.length)
      sum = crc32(content, sum)
      size += content.length
      sink(content)
    })
    const trailer = await this.#take(8)
    if (trailer.readUInt32LE(0) !== sum || trailer.readUInt32LE(4) !== size % 2 ** 32) throw damaged()
    yield trailer
  }

  /** Yields all remaining bytes without unpacking them. */
  async *rest(): AsyncGenerator<Uint8Array, void, undefined> {
    while (await this.hasMore()) yield this.#advance(this.#rest.length)
  }

  async hasMore(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const { done, value } = await this.#chunks.next()
      if (done) return false
      this.#rest = value
      this.#meter.read(value.length)
    }
    return true
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }

  async #header(): Promise<Buffer> {
    const fixed = await this.#take(10)
    const flags = fixed.readUInt8(3)
    if (!isGzip(fixed) || flags & Flag.Reserved) throw damaged()
    const parts = [fixed]
    if (flags & Flag.Extra) {
      const length = await this.#take(2)
      parts.push(length, await this.#take(length.readUInt16LE()))
    }
    if (flags & Flag.Name) parts.push(await this.#text())
    if (flags & Flag.Comment) parts.push(await this.#text())
    if (flags & Flag.HeaderSum) parts.push(await this.#take(2))
    return Buffer.concat(parts)
  }

  async #text(): Promise<Buffer> {
    const bytes: number[] = []
    while (bytes.at(-1) !== 0) if (bytes.push((await this.#take(1)).readUInt8()) > TEXT_BYTES) throw damaged()
    return Buffer.from(bytes)
  }

  /** The deflated data has ended when zlib leaves input over. The trailer makes sure that there is some. */
  async *#deflated(sink: (content: Uint8Array) => void): AsyncGenerator<Uint8Array, void, undefined> {
    const inflate = createInflateRaw({ chunkSize: 64 * 1024 })
    const failure = finished(inflate, { writable: false }).catch(damaged)
    inflate.on('data', (content: Uint8Array) => {
      try {
        sink(content)
      } catch (error) {
        inflate.destroy(damaged(error))
      }
    })
    try {
      do {
        if (!(await this.hasMore())) throw damaged()
        yield this.#advance(await feed(inflate, this.#rest))
      } while (this.#rest.length === 0 && !inflate.destroyed)
      const error = await failure
      if (error) throw error
    } finally {
      inflate.destroy()
    }
  }

  async #take(size: number): Promise<Buffer> {
    const taken = Buffer.alloc(size)
    for (let at = 0; at < size;) {
      if (!(await this.hasMore())) throw damaged()
      const part = this.#advance(size - at)
      taken.set(part, at)
      at += part.length
    }
    return taken
  }

  #advance(most: number): Uint8Array {
    const part = this.#rest.subarray(0, most)
    this.#rest = this.#rest.subarray(part.length)
    return part
  }
}

/** Returns how many bytes zlib has consumed. It never calls back for a damaged chunk, but closes the stream. */
function feed(inflate: InflateRaw, chunk: Uint8Array): Promise<number> {
  const before = inflate.bytesWritten
  return new Promise((resolve) => {
    const done = (): void => resolve(inflate.off('close', done).bytesWritten - before)
    inflate.on('close', done).write(chunk, done)
  })
}

function damaged(cause?: unknown): RegistryError {
  return cause instanceof RegistryError ? cause : brokenArchive('is not whole gzip data', cause)
}
