/**
 * Reads multipart/form-data (RFC 7578) as it arrives. Parts are read one after the other, each with its body as a stream. Memory holds no
 * more than the header of a part and the possible beginning of a delimiter.
 */
import { RegistryError } from '../runtime/errors.js'
import { type Disposition, parseDisposition } from './disposition.js'

export interface FormPart extends Disposition {
  /** Must be read before the next part is requested; unread bytes are skipped. A chunk is valid until the next one is requested. */
  body: AsyncIterable<Uint8Array>
}

export interface MultipartLimits {
  parts: number
  /** The size of a part's header in bytes. */
  header: number
}

/** The boundary in a Content-Type header. Throws `invalid` for types other than multipart/form-data. */
export function boundaryOf(contentType: string | undefined): string {
  const [, quoted, plain] =
    /^multipart\/form-data\s*;(?:.*;)?\s*boundary=(?:"([^"]+)"|([^\s;"]+))\s*(?:;|$)/i.exec(contentType ?? '') ?? []
  const boundary = quoted ?? plain ?? ''
  // RFC 2046 section 5.1.1.
  if (!/^[0-9A-Za-z'()+_,\-./:=? ]{0,69}[0-9A-Za-z'()+_,\-./:=?]$/.test(boundary))
    throw new RegistryError('invalid', 'The body must be a form: multipart/form-data with a boundary')
  return boundary
}

/** Throws `invalid`, and whatever the body throws. */
export async function* readParts(
  body: AsyncIterable<Uint8Array>,
  boundary: string,
  limits: MultipartLimits,
): AsyncGenerator<FormPart, void, undefined> {
  const reader = new FormReader(body, boundary, limits.header)
  let count = 0
  try {
    while (await reader.next()) {
      if (++count > limits.parts) throw broken(`has more than ${limits.parts} parts`)
      yield { ...parseDisposition(await reader.header()), body: reader.content() }
    }
    await reader.end()
  } finally {
    await reader.close()
  }
}

/** In bytes: the limit for text before the first delimiter and after the last one. */
const AROUND_LIMIT = 64 * 1024
/** In bytes: the limit for the white space that may follow a delimiter. */
const PADDING_LIMIT = 256

class FormReader {
  readonly #body: AsyncIterator<Uint8Array>
  readonly #delimiter: Buffer
  readonly #headerLimit: number
  /**
   * Bytes that have arrived and were not consumed yet. The buffer starts with a line break, because the first delimiter may be at the very
   * beginning.
   */
  #buffer: Buffer = Buffer.from('\r\n')
  #isInside = true
  #isFirst = true
  #ended = false

  constructor(body: AsyncIterable<Uint8Array>, boundary: string, headerLimit: number) {
    this.#body = body[Symbol.asyncIterator]()
    this.#delimiter = Buffer.from(`\r\n--${boundary}`)
    this.#headerLimit = headerLimit
  }

  /** Moves to the next part. Returns false when there is none. */
  async next(): Promise<boolean> {
    let skipped = 0
    for await (const chunk of this.content()) {
      skipped += chunk.length
      if (this.#isFirst && skipped > AROUND_LIMIT) throw broken('does not begin with its boundary')
    }
    this.#isFirst = false
    while (this.#buffer.length < 2) if (!(await this.#more())) throw broken('ends inside a boundary')
    if (this.#buffer.toString('latin1', 0, 2) === '--') return false
    const padding = await this.#until('\r\n', PADDING_LIMIT)
    if (!/^[ \t]*$/.test(padding)) throw broken('holds its boundary inside a part')
    this.#isInside = true
    return true
  }

  async header(): Promise<string> {
    // A part without any header begins with the empty line.
    while (this.#buffer.length < 2) if (!(await this.#more())) throw broken('ends inside a header')
    if (this.#buffer.toString('latin1', 0, 2) === '\r\n') throw broken('has a part without a name')
    return this.#until('\r\n\r\n', this.#headerLimit)
  }

  /** Yields the bytes up to the next delimiter, and consumes the delimiter. */
  async *content(): AsyncGenerator<Uint8Array, void, undefined> {
    while (this.#isInside) {
      const at = this.#buffer.indexOf(this.#delimiter)
      const size = at >= 0 ? at : Math.max(0, this.#buffer.length - this.#delimiter.length + 1)
      const piece = this.#buffer.subarray(0, size)
      this.#buffer = this.#buffer.subarray(at >= 0 ? at + this.#delimiter.length : size)
      if (at >= 0) this.#isInside = false
      if (piece.length > 0) yield piece
      if (at < 0 && !(await this.#more())) throw broken('ends inside a part')
    }
  }

  /** Text after the last delimiter is ignored, but its length is limited. */
  async end(): Promise<void> {
    let size = this.#buffer.length
    for (let next = await this.#body.next(); !next.done; next = await this.#body.next()) {
      size += next.value.length
      if (size > AROUND_LIMIT) throw broken('goes on behind its last boundary')
    }
    this.#ended = true
  }

  async close(): Promise<void> {
    if (!this.#ended) await this.#body.return?.()
  }

  async #until(end: string, limit: number): Promise<string> {
    let at = this.#buffer.indexOf(end)
    while (at < 0) {
      if (this.#buffer.length > limit) throw broken('has a header that is too long')
      if (!(await this.#more())) throw broken('ends inside a header')
      at = this.#buffer.indexOf(end)
    }
    if (at > limit) throw broken('has a header that is too long')
    const text = this.#buffer.toString('utf8', 0, at)
    this.#buffer = this.#buffer.subarray(at + end.length)
    return text
  }

  /** Copies the remaining bytes first, because the next chunk may overwrite them. */
  async #more(): Promise<boolean> {
    const rest = Buffer.from(this.#buffer)
    const next = await this.#body.next()
    if (next.done) {
      this.#ended = true
      return false
    }
    this.#buffer = Buffer.concat([rest, next.value])
    return true
  }
}

function broken(how: string): RegistryError {
  return new RegistryError('invalid', `The form ${how}`, { code: 'invalid_form' })
}
