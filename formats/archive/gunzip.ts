/**
 * Inflates gzip data as it arrives, within a limit on the size and on the compression ratio, so that a decompression bomb is refused early.
 * A short archive is inflated in one call after it has arrived, which takes half the time. A longer one, or one with a lot of content, is
 * inflated in pieces off the main thread, so that it never delays other requests.
 */
import { createGunzip, type Gunzip, gunzipSync } from 'node:zlib'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Packing, Unpacking } from '../../protocol/runtime/unpacking.js'
import { type TarLimits, TarReader, type TarVisitor } from './tar.js'

export interface InflateLimits {
  /** The total size of the output in bytes. */
  bytes: number
  /** The largest allowed ratio of output to input, checked once the output exceeds `ratioFrom` bytes. */
  ratio: number
  ratioFrom: number
}

interface InflatedWhole {
  buffer: Buffer
  engine: Gunzip
}

const SHORT_BYTES = 64 * 1024
/** In bytes. Inflating this much in one call takes about 1 ms, and reading it as tar headers 5 ms. */
const SHORT_INFLATED_BYTES = 512 * 1024

/**
 * Call `write` for each chunk in order, then `end`. Always call `close` at the end. `sink` receives bytes that are valid only during the
 * call.
 */
export class Inflater {
  readonly #sink: (bytes: Uint8Array) => void
  readonly #limits: InflateLimits
  /** The data so far, as long as it is short. */
  #short: Buffer[] | undefined = []
  #in = 0
  #stream: Stream | undefined
  #consumed = 0

  constructor(sink: (bytes: Uint8Array) => void, limits: InflateLimits) {
    this.#sink = sink
    this.#limits = limits
  }

  /** After `end`: the bytes of input that were inflated. zlib stops at a zero byte behind a member, and ignores whatever follows. */
  get consumed(): number {
    return this.#stream?.consumed ?? this.#consumed
  }

  /** Resolves when the chunk has been consumed. Throws `invalid`, and whatever `sink` throws. */
  async write(chunk: Uint8Array): Promise<void> {
    this.#in += chunk.length
    if (!this.#short) return this.#stream?.write(chunk)
    this.#short.push(Buffer.from(chunk))
    if (this.#in > SHORT_BYTES) await this.#goOn(this.#short)
  }

  async end(): Promise<void> {
    if (this.#short && !this.#inflateShort(Buffer.concat(this.#short))) await this.#goOn(this.#short)
    await this.#stream?.end()
  }

  close(): void {
    this.#stream?.close()
  }

  async #goOn(chunks: Buffer[]): Promise<void> {
    this.#short = undefined
    this.#stream = new Stream(this.#sink, this.#limits)
    for (const chunk of chunks) await this.#stream.write(chunk)
  }

  /** Returns false when the content is too large to be inflated in one call. */
  #inflateShort(compressed: Buffer): boolean {
    const inflated = inflate(compressed, Math.min(SHORT_INFLATED_BYTES, this.#limits.bytes))
    if (!inflated) return false
    this.#consumed = inflated.engine.bytesWritten
    this.#sink(inflated.buffer)
    return true
  }
}

function inflate(compressed: Buffer, maxOutputLength: number): InflatedWhole | undefined {
  try {
    // The types of Node do not know that `info` changes the result.
    return gunzipSync(compressed, { maxOutputLength, chunkSize: SHORT_BYTES, info: true }) as unknown as InflatedWhole
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw broken(error)
  }
}

/** Compares the sizes of input and output with the limits. */
export class InflateMeter {
  readonly #limits: InflateLimits
  #in = 0
  #out = 0

  constructor(limits: InflateLimits) {
    this.#limits = limits
  }

  read(bytes: number): void {
    this.#in += bytes
  }

  /** Throws `invalid`. */
  wrote(bytes: number): void {
    this.#out += bytes
    const { ratio, ratioFrom } = this.#limits
    if (this.#out > this.#limits.bytes) throw tooLarge(`more than ${this.#limits.bytes} bytes`)
    if (this.#out > ratioFrom + this.#in * ratio) throw tooLarge(`more than ${ratio} times its size`)
  }
}

class Stream {
  readonly #gunzip: Gunzip = createGunzip({ chunkSize: SHORT_BYTES })
  readonly #sink: (bytes: Uint8Array) => void
  readonly #meter: InflateMeter
  readonly #ended: Promise<void>
  #failure: unknown

  constructor(sink: (bytes: Uint8Array) => void, limits: InflateLimits) {
    this.#sink = sink
    this.#meter = new InflateMeter(limits)
    this.#ended = new Promise((resolve) => {
      this.#gunzip.once('close', resolve)
      this.#gunzip.once('end', resolve)
    })
    this.#gunzip.on('error', (error) => {
      this.#failure ??= broken(error)
    })
    this.#gunzip.on('data', (bytes: Uint8Array) => this.#give(bytes))
  }

  get consumed(): number {
    return this.#gunzip.bytesWritten
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.#meter.read(chunk.length)
    // zlib never calls back for a chunk that is damaged. It closes the stream instead.
    await new Promise<void>((resolve) => {
      const done = () => {
        this.#gunzip.off('close', done)
        resolve()
      }
      this.#gunzip.on('close', done).write(chunk, done)
    })
    this.#check()
  }

  async end(): Promise<void> {
    this.#gunzip.end()
    await this.#ended
    this.#check()
  }

  close(): void {
    this.#gunzip.destroy()
  }

  #give(bytes: Uint8Array): void {
    if (this.#failure !== undefined) return
    try {
      this.#meter.wrote(bytes.length)
      this.#sink(bytes)
    } catch (error) {
      this.#failure = error
      this.#gunzip.destroy()
    }
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure
  }
}

function tooLarge(how: string): RegistryError {
  return new RegistryError('invalid', `The archive unpacks to ${how}`, { code: 'archive_too_large' })
}

function broken(cause: unknown): RegistryError {
  return new RegistryError('invalid', 'The archive is not whole gzip data', { cause, code: 'invalid_archive' })
}

export interface TgzLimits {
  inflate: InflateLimits
  tar: TarLimits
}

/** Limits for the sources of a package. Nobody publishes more than 8 GiB of sources, or large sources that compress a hundredfold. */
export const SOURCES: TgzLimits = {
  inflate: { bytes: 8 * 1024 ** 3, ratio: 100, ratioFrom: 16 * 1024 * 1024 },
  tar: { entries: 200_000, name: 4096 },
}

/** For .tar.gz archives, as `watchTar`. */
export function watchTgz(
  body: AsyncIterable<Uint8Array>,
  visitor: TarVisitor,
  limits: TgzLimits = SOURCES,
): AsyncGenerator<Uint8Array, void, undefined> {
  return watchTar(body, 'gz', visitor, limits)
}

/**
 * Yields the same bytes. The stream only ends normally when the archive is complete and valid. Throws `invalid`, and whatever the visitor
 * throws. An error aborts the transfer, so that nothing is stored.
 */
export async function* watchTar(
  body: AsyncIterable<Uint8Array>,
  packing: 'gz' | Packing,
  visitor: TarVisitor,
  limits: TgzLimits,
): AsyncGenerator<Uint8Array, void, undefined> {
  const tar = new TarReader(visitor, limits.tar)
  const meter = new InflateMeter(limits.inflate)
  const metered = (bytes: Uint8Array) => {
    meter.wrote(bytes.length)
    tar.write(bytes)
  }
  const unpacker =
    packing === 'gz' ? new Inflater((bytes) => tar.write(bytes), limits.inflate) : new Unpacking(packing, metered)
  try {
    for await (const chunk of body) {
      meter.read(chunk.length)
      await unpacker.write(chunk)
      yield chunk
    }
    await unpacker.end()
    tar.end()
  } finally {
    unpacker.close()
  }
}
