/** Keeps the archives inside an archive until the walk through it has ended: a few MiB in memory, and more in a file without a name. */
import type { FileHandle } from 'node:fs/promises'
import type { ByteSpan } from '../../../formats/contents/span.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { waitingRoom } from '../../../protocol/runtime/reading/waiting-room.js'

const MEMORY_BYTES = 4 * 1024 * 1024
const CHUNK = 256 * 1024

/** Always call `close` at the end. */
export class Spool {
  /** The number of bytes that were appended. */
  size = 0
  #pending: Buffer[] = []
  #written = 0
  #file: FileHandle | undefined

  /** Call `flush` soon afterwards. */
  append(chunk: Uint8Array): void {
    this.#pending.push(Buffer.from(chunk))
    this.size += chunk.length
  }

  /** Throws `unavailable`. */
  async flush(): Promise<void> {
    if (this.size - this.#written > MEMORY_BYTES) await this.#write()
  }

  /** Nothing may be appended afterwards. Throws `unavailable`. */
  async spanOf(start: number, end: number): Promise<ByteSpan> {
    if (this.#file) await this.#write()
    else if (this.#pending.length > 1) this.#pending = [Buffer.concat(this.#pending)]
    const bytes: Bytes = {
      size: this.size,
      source: 'cache',
      read: (range = { start: 0, end: this.size }) => this.#read(range.start, range.end),
    }
    return { bytes, start, end }
  }

  async close(): Promise<void> {
    this.#pending = []
    await this.#file?.close()
  }

  async #write(): Promise<void> {
    const bytes = Buffer.concat(this.#pending.splice(0))
    this.#written += bytes.length
    try {
      this.#file ??= await waitingRoom.scratchFile()
      await this.#file.appendFile(bytes)
    } catch (cause) {
      throw new RegistryError('unavailable', 'The disk has no room for the archives inside a file', { cause })
    }
  }

  async *#read(start: number, end: number): AsyncIterable<Uint8Array> {
    for (let at = start; at < end; at += CHUNK) {
      const length = Math.min(CHUNK, end - at)
      if (this.#file) yield (await this.#file.read(Buffer.alloc(length), 0, length, at)).buffer
      else yield this.#pending[0]?.subarray(at, at + length) ?? Buffer.alloc(0)
    }
  }
}
