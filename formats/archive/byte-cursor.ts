/** Reads forward through bytes that arrive in chunks, and holds at most one chunk. */
import { brokenZip } from './zip-range.js'

export class ByteCursor {
  /** The offset of the next byte. */
  position: number
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Uint8Array = new Uint8Array(0)

  constructor(chunks: AsyncIterable<Uint8Array>, position: number) {
    this.#chunks = chunks[Symbol.asyncIterator]()
    this.position = position
  }

  /** Returns a copy of the next `size` bytes. Throws `invalid` if fewer are left. */
  async take(size: number): Promise<Buffer> {
    const taken = Buffer.alloc(size)
    let at = 0
    for await (const chunk of this.part(size)) {
      taken.set(chunk, at)
      at += chunk.length
    }
    return taken
  }

  /** Yields the next `size` bytes as they arrive. Each chunk is valid until the next one is requested. */
  async *part(size: number): AsyncGenerator<Uint8Array, void, undefined> {
    for (let left = size; left > 0;) {
      const chunk = await this.#next(left)
      left -= chunk.length
      yield chunk
    }
  }

  async skipTo(position: number): Promise<void> {
    if (position < this.position) throw brokenZip('has entries that overlap')
    while (this.position < position) await this.#next(position - this.position)
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }

  async #next(most: number): Promise<Uint8Array> {
    while (this.#rest.length === 0) {
      const { done, value } = await this.#chunks.next()
      if (done) throw brokenZip('ends inside an entry')
      this.#rest = value
    }
    const chunk = this.#rest.subarray(0, most)
    this.#rest = this.#rest.subarray(chunk.length)
    this.position += chunk.length
    return chunk
  }
}
