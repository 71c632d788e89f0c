/**
 * Inspects an RPM package while it streams into the store: the lead, the signature header and the main header. The payload is not
 * unpacked, but its bytes must be those that the headers promise, as rpm demands before it installs a package. Any violation aborts the
 * transfer, so that nothing is stored.
 */
import { createHash, type Hash } from 'node:crypto'
import { headerSize, INTRO_BYTES, invalidRpm, RpmHeader } from './header.js'
import { describePackage, type RpmPackage } from './package.js'

export const LEAD_BYTES = 96
export const LEAD = Buffer.from('edabeedb', 'hex')
/** The signature header is padded to a multiple of this. */
export const ALIGNMENT = 8

const SignatureTag = { LongSize: 270, Sha256: 273, Size: 1000 } as const
const Tag = { PayloadDigest: 5092, PayloadDigestAlgorithm: 5093 } as const
const SHA256 = 8

interface Promised {
  /** Bytes of the main header and the payload together; undefined if the package does not say. */
  size: number | undefined
  /** SHA-256 of the payload, in hexadecimal. */
  payload: string | undefined
  headerBytes: number
}

/** Call `begin` first and then `content`, and always `close` at the end. */
export class RpmReader {
  readonly #body: AsyncIterator<Uint8Array>
  #ended = false
  /** Bytes that were read for the headers. */
  #read: Buffer = Buffer.alloc(0)
  /** How many of them are headers that have been parsed. */
  #parsed = 0
  #promised: Promised = { size: undefined, payload: undefined, headerBytes: 0 }

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#body = body[Symbol.asyncIterator]()
  }

  /** Reads no more than the headers. Throws `invalid`. */
  async begin(): Promise<RpmPackage> {
    const lead = await this.#take(LEAD_BYTES)
    if (!lead.subarray(0, LEAD.length).equals(LEAD)) throw invalidRpm('is no RPM package')
    const signature = await this.#header(ALIGNMENT)
    const start = this.#parsed
    const main = await this.#header(1)
    const end = this.#parsed
    const digest = signature.header.text(SignatureTag.Sha256)
    if (digest !== '' && digest !== main.digest) throw invalidRpm('has a header with another digest than it says')
    this.#promised = {
      size: signature.header.number(SignatureTag.LongSize) ?? signature.header.number(SignatureTag.Size),
      payload: payloadDigest(main.header),
      headerBytes: end - start,
    }
    return describePackage(main.header, signature.header, { start, end })
  }

  /** Yields the whole package. Ends normally only when the package is complete. Throws `invalid`. */
  async *content(): AsyncGenerator<Uint8Array, void, undefined> {
    const hash = createHash('sha256')
    const rest = this.#read.subarray(this.#parsed)
    hash.update(rest)
    let size = rest.length
    yield this.#read
    this.#read = Buffer.alloc(0)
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

  async #header(alignment: number): Promise<{ header: RpmHeader; digest: string }> {
    const intro = await this.#take(INTRO_BYTES)
    const size = headerSize(intro)
    const padded = await this.#take(Math.ceil(size.all / alignment) * alignment)
    const digest = createHash('sha256').update(intro).update(padded).digest('hex')
    return { header: new RpmHeader(padded.subarray(0, size.all), size), digest }
  }

  async #take(length: number): Promise<Buffer> {
    const end = this.#parsed + length
    if (this.#read.length < end) {
      const read = [this.#read]
      for (let missing = end - this.#read.length; missing > 0; ) {
        const chunk = await this.#next()
        if (!chunk) throw invalidRpm('ends within its header')
        // The next chunk may overwrite this one.
        read.push(Buffer.from(chunk))
        missing -= chunk.length
      }
      this.#read = Buffer.concat(read)
    }
    const taken = this.#read.subarray(this.#parsed, end)
    this.#parsed = end
    return taken
  }

  async #next(): Promise<Uint8Array | undefined> {
    const next = await this.#body.next()
    this.#ended = next.done === true
    return next.done ? undefined : next.value
  }
}

export function payloadDigest(header: RpmHeader): string | undefined {
  const isSha256 = (header.number(Tag.PayloadDigestAlgorithm) ?? SHA256) === SHA256
  return isSha256 ? header.text(Tag.PayloadDigest) || undefined : undefined
}
