/**
 * Encrypts the files of a backup, so that only the holder of the recovery key can read them. Everybody can check whether such a file is
 * undamaged.
 *
 *     ephemeral public key (32) | salt (16) | frames | checksum over the file's path and everything before (32)
 *
 * A frame has up to 1 MiB of the contents, encrypted with AES-256-GCM, and the tag (16). The nonce has the number of the frame and says
 * which one is the last, so that frames can be neither moved nor cut off. HKDF-SHA-256 derives the key from the shared secret (X25519),
 * the salt and the path. A salt that begins with `MARK` announces a CRC-32 as checksum, behind zeros; other files, which earlier releases
 * wrote, end with a SHA-256.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto'
import { crc32 } from 'node:zlib'
import { publicOf, rawOf } from '../../../protocol/contract/recovery/sealed.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const FRAME_BYTES = 1024 * 1024
/** New memory for larger pieces comes from the system, page by page, which takes longer than their encryption. */
const PART_BYTES = 64 * 1024
const KEY_BYTES = 32
const SALT_BYTES = 16
const TAG_BYTES = 16
const SUM_BYTES = 32
const HEADER_BYTES = KEY_BYTES + SALT_BYTES
const RANDOM_BYTES = 4096
const MARK = Buffer.from('crc32sum')

type Chunks = AsyncIterable<Uint8Array>

export class FileSealer {
  readonly #ephemeral: Buffer
  readonly #secret: Buffer
  /** Random bytes that were not used yet. Asking for few costs as much as asking for many. */
  #unused = Buffer.alloc(0)

  /** `to`: public half of the recovery key, 32 raw bytes. */
  constructor(to: Uint8Array) {
    const { publicKey, privateKey } = generateKeyPairSync('x25519')
    this.#ephemeral = rawOf(publicKey)
    this.#secret = diffieHellman({ privateKey, publicKey: publicOf(to) })
  }

  /** `size`: bytes of the contents. Throws `corrupt` if they have another size. */
  async *seal(path: string, contents: Chunks, size: number): AsyncGenerator<Uint8Array, void, undefined> {
    const { header, key, sum } = this.#begin(path)
    const last = lastFrame(size)
    const start = (number: number) => createCipheriv('aes-256-gcm', key, nonce(number, number === last))
    yield header
    let cipher = start(0)
    let [number, filled, done] = [0, 0, 0]
    const end = () => {
      cipher.final()
      const tag = cipher.getAuthTag()
      sum.update(tag)
      return tag
    }
    for await (const chunk of contents) {
      done += chunk.length
      if (done > size) break
      for (let at = 0; at < chunk.length;) {
        if (filled === FRAME_BYTES) {
          yield end()
          cipher = start(++number)
          filled = 0
        }
        const part = chunk.subarray(at, at + Math.min(PART_BYTES, FRAME_BYTES - filled))
        const sealed = cipher.update(part)
        sum.update(sealed)
        yield sealed
        filled += part.length
        at += part.length
      }
    }
    if (done !== size) throw new RegistryError('corrupt', `${path} has another size than expected`)
    yield end()
    yield sum.digest()
  }

  /** Like `seal`, in a third of the time, for contents that fit into one frame. */
  sealSmall(path: string, contents: Uint8Array): Buffer {
    if (contents.length > FRAME_BYTES) throw new Error(`${path} needs several frames`)
    const { header, key, sum } = this.#begin(path)
    const cipher = createCipheriv('aes-256-gcm', key, nonce(0, true))
    const sealed = cipher.update(contents)
    cipher.final()
    const tag = cipher.getAuthTag()
    sum.update(sealed)
    sum.update(tag)
    return Buffer.concat([header, sealed, tag, sum.digest()])
  }

  #begin(path: string): { header: Buffer; key: Buffer; sum: Crc32 } {
    const header = Buffer.concat([this.#ephemeral, MARK, this.#random(SALT_BYTES - MARK.length)])
    const sum = new Crc32(path)
    sum.update(header)
    return { header, key: fileKey(this.#secret, header.subarray(KEY_BYTES), path), sum }
  }

  #random(length: number): Buffer {
    if (this.#unused.length < length) this.#unused = randomBytes(RANDOM_BYTES)
    const bytes = this.#unused.subarray(0, length)
    this.#unused = this.#unused.subarray(length)
    return bytes
  }
}

/**
 * Yields the contents, which have `size` bytes. Throws `corrupt` if they were changed or sealed to another key: what was yielded before
 * that must not be used.
 */
export async function* openSealedFile(
  recovery: KeyObject,
  path: string,
  file: Chunks,
  size: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  const reader = new ExactReader(file)
  try {
    const ephemeral = await reader.take(KEY_BYTES)
    const salt = await reader.take(SALT_BYTES)
    const key = fileKey(diffieHellman({ privateKey: recovery, publicKey: publicOf(ephemeral) }), salt, path)
    const last = lastFrame(size)
    for (let number = 0; number <= last; number++) {
      const decipher = createDecipheriv('aes-256-gcm', key, nonce(number, number === last))
      for await (const part of reader.parts(Math.min(FRAME_BYTES, size - number * FRAME_BYTES)))
        yield decipher.update(part)
      decipher.setAuthTag(await reader.take(TAG_BYTES))
      decipher.final()
    }
    await reader.take(SUM_BYTES)
    await reader.end()
  } catch (cause) {
    if (cause instanceof RegistryError) throw cause
    throw new RegistryError('corrupt', `${path} in the backup is damaged, or sealed to another recovery key`, { cause })
  } finally {
    await reader.close()
  }
}

/** Reads a sealed file with `size` bytes of contents, without its key. Throws `corrupt` if it is damaged. */
export async function checkSealedFile(path: string, file: Chunks, size: number): Promise<void> {
  const reader = new ExactReader(file)
  try {
    const header = await reader.take(HEADER_BYTES)
    const isMarked = header.subarray(KEY_BYTES, KEY_BYTES + MARK.length).equals(MARK)
    const sum = isMarked ? new Crc32(path) : createHash('sha256').update(path)
    sum.update(header)
    for await (const part of reader.parts(size + (lastFrame(size) + 1) * TAG_BYTES)) sum.update(part)
    if (!sum.digest().equals(await reader.take(SUM_BYTES))) throw new Error('the checksum is another')
    await reader.end()
  } catch (cause) {
    if (cause instanceof RegistryError) throw cause
    throw new RegistryError('corrupt', `${path} in the backup is damaged`, { cause })
  } finally {
    await reader.close()
  }
}

/** Length of a sealed file with `size` bytes of contents. */
export function sealedSize(size: number): number {
  return HEADER_BYTES + size + (lastFrame(size) + 1) * TAG_BYTES + SUM_BYTES
}

/** Size of the contents of a sealed file of `length` bytes. */
export function contentsSize(length: number): number {
  const frames = Math.ceil((length - HEADER_BYTES - SUM_BYTES) / (FRAME_BYTES + TAG_BYTES))
  return Math.max(0, length - HEADER_BYTES - SUM_BYTES - Math.max(1, frames) * TAG_BYTES)
}

function lastFrame(size: number): number {
  return Math.max(0, Math.ceil(size / FRAME_BYTES) - 1)
}

/** A checksum that finds damage in half the time of a SHA-256. Against forgery, the frames have their tags. */
class Crc32 {
  #value: number

  constructor(path: string) {
    this.#value = crc32(path)
  }

  update(bytes: Uint8Array): void {
    // zlib ignores the initial value for an empty buffer without memory.
    if (bytes.length > 0) this.#value = crc32(bytes, this.#value)
  }

  digest(): Buffer {
    const bytes = Buffer.alloc(SUM_BYTES)
    bytes.writeUInt32BE(this.#value, SUM_BYTES - 4)
    return bytes
  }
}

/** Reads chunks that are valid only until the next one is requested. Throws if there are fewer bytes than expected, or more. */
class ExactReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #chunk: Uint8Array = new Uint8Array(0)

  constructor(chunks: Chunks) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  async take(bytes: number): Promise<Buffer> {
    const taken = Buffer.alloc(bytes)
    let at = 0
    for await (const part of this.parts(bytes)) {
      taken.set(part, at)
      at += part.length
    }
    return taken
  }

  async *parts(bytes: number): AsyncGenerator<Uint8Array, void, undefined> {
    for (let left = bytes; left > 0;) {
      if (this.#chunk.length === 0 && !(await this.#next())) throw new Error('the file is too short')
      const part = this.#chunk.subarray(0, Math.min(left, PART_BYTES))
      this.#chunk = this.#chunk.subarray(part.length)
      left -= part.length
      if (part.length > 0) yield part
    }
  }

  async end(): Promise<void> {
    while (this.#chunk.length === 0) if (!(await this.#next())) return
    throw new Error('the file is too long')
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }

  async #next(): Promise<boolean> {
    const next = await this.#chunks.next()
    if (!next.done) this.#chunk = next.value
    return !next.done
  }
}

/** HKDF-SHA-256 (RFC 5869) for one block of output. Node's `hkdfSync` gives the same key, but takes longer than encrypting a small file. */
function fileKey(secret: Buffer, salt: Uint8Array, path: string): Buffer {
  const extracted = createHmac('sha256', salt).update(secret).digest()
  return createHmac('sha256', extracted).update(`cairn backup\n${path}\x01`).digest()
}

function nonce(number: number, isLast: boolean): Buffer {
  const bytes = Buffer.alloc(12)
  bytes.writeUInt8(Number(isLast), 0)
  bytes.writeBigUInt64BE(BigInt(number), 4)
  return bytes
}
