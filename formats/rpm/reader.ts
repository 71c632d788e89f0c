/**
 * Inspects an RPM package while it streams into the store: the lead, the signature header and the main header. The payload is not
 * unpacked, but its bytes must be those that the headers promise, as rpm demands before it installs a package. Any violation aborts the
 * transfer, so that nothing is stored.
 */

import { createHash, type Hash } from 'node:crypto'
import { collect } from '../../protocol/runtime/chunks.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import type { ReadingClient } from '../../protocol/runtime/reading/reader.js'
import { headerSize, INTRO_BYTES, invalidRpm } from './header.js'
import { HEADERS_BYTES, type Promised, type ReadPackage, readHeaders } from './headers.reader.js'

export const LEAD_BYTES = 96
export const LEAD = Buffer.from('edabeedb', 'hex')
/** The signature header is padded to a multiple of this. */
export const ALIGNMENT = 8

/** Call `begin` first and then `content`, and always `close` at the end. */
export class RpmReader {
  readonly #body: AsyncIterator<Uint8Array>
  #ended = false
  /** The chunks that were read for the headers, and their total size. They are never joined, which would double them. */
  #read: Buffer[] = []
  #size = 0
  /** The offset of the payload. */
  #parsed = 0
  #promised: Promised = { size: undefined, payload: undefined, headerBytes: 0 }

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#body = body[Symbol.asyncIterator]()
  }

  /** Reads no more than the headers. Throws `invalid`. */
  async begin(client: ReadingClient = { client: 'RPM packages' }): Promise<ReadPackage> {
    const lead = await this.#take(0, LEAD_BYTES)
    if (!lead.subarray(0, LEAD.length).equals(LEAD)) throw invalidRpm('is no RPM package')
    const main = await this.#endOfHeader(LEAD_BYTES, ALIGNMENT)
    this.#parsed = await this.#endOfHeader(main, 1)
    await this.#fill(this.#parsed)
    const { about, promised } = await readHeaders(
      this.#between(0, this.#parsed),
      { signature: LEAD_BYTES, main },
      client,
    )
    this.#promised = promised
    return about
  }

  /** Yields the whole package. Ends normally only when the package is complete. Throws `invalid`. */
  async *content(): AsyncGenerator<Uint8Array, void, undefined> {
    const hash = createHash('sha256')
    for await (const part of this.#between(this.#parsed, this.#size)) hash.update(part)
    let size = this.#size - this.#parsed
    yield* this.#read.splice(0)
    for (let chunk = await this.#next(); chunk; chunk = await this.#next()) {
      hash.update(chunk)
      size += chunk.length
      yield chunk
    }
    this.#checkPayload(size, hash)
  }

  /** Tells the body that the rest of it will not be read. */
  async close(): Promise<void> {
    if (!this.#ended) await this.#body.return?.()
  }

  #checkPayload(bytes: number, hash: Hash): void {
    const { size, payload, headerBytes } = this.#promised
    if (size !== undefined && size !== headerBytes + bytes)
      throw invalidRpm(`has ${headerBytes + bytes} bytes behind its signature, and says ${size}`)
    if (payload !== undefined && payload !== hash.digest('hex'))
      throw invalidRpm('has a payload with another digest than its header says')
  }

  async #endOfHeader(start: number, alignment: number): Promise<number> {
    const { all } = headerSize(await this.#take(start, start + INTRO_BYTES))
    return start + INTRO_BYTES + Math.ceil(all / alignment) * alignment
  }

  async #take(start: number, end: number): Promise<Buffer> {
    await this.#fill(end)
    return collect(this.#between(start, end))
  }

  async #fill(end: number): Promise<void> {
    if (end > HEADERS_BYTES) throw pastLimit('The package', HEADERS_BYTES, 'header bytes')
    while (this.#size < end) {
      const chunk = await this.#next()
      if (!chunk) throw invalidRpm('ends within its header')
      // The next chunk may overwrite this one.
      this.#read.push(Buffer.from(chunk))
      this.#size += chunk.length
    }
  }

  async *#between(start: number, end: number): AsyncGenerator<Buffer, void, undefined> {
    let at = 0
    for (const chunk of this.#read) {
      if (at < end && at + chunk.length > start) yield chunk.subarray(Math.max(0, start - at), end - at)
      at += chunk.length
    }
  }

  async #next(): Promise<Uint8Array | undefined> {
    const next = await this.#body.next()
    this.#ended = next.done === true
    return next.done ? undefined : next.value
  }
}
