/** Lets a short stream be read a second time, without delaying its first reader. */

export class ReplayableStream {
  readonly #source: AsyncIterator<Uint8Array>
  readonly #limit: number
  /** undefined: the stream was longer than the limit. */
  #reads: Promise<IteratorResult<Uint8Array>>[] | undefined = []

  /** `limit`: the number of bytes that are remembered. */
  constructor(source: AsyncIterable<Uint8Array>, limit: number) {
    this.#source = source[Symbol.asyncIterator]()
    this.#limit = limit
  }

  get canReplay(): boolean {
    return this.#reads !== undefined
  }

  /** Yields the stream from its beginning, as long as `canReplay`. A reader that stops early leaves the source open for the next one. */
  async *read(): AsyncGenerator<Uint8Array, void, undefined> {
    for (let [at, size] = [0, 0]; ; at++) {
      const reading = this.#reads?.[at] ?? this.#next()
      if (this.#reads) this.#reads[at] = reading
      const { done, value } = await reading
      if (done) return
      size += value.length
      if (size > this.#limit) this.#reads = undefined
      yield value
    }
  }

  /** A source may use its buffer again for the next chunk. */
  async #next(): Promise<IteratorResult<Uint8Array>> {
    const next = await this.#source.next()
    return next.done ? next : { value: Buffer.from(next.value) }
  }
}
