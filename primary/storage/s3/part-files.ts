/**
 * Parts of objects on their way into a bucket. A part is collected in memory while there is enough, else in a file, so that slow clients
 * cannot take all of it. Such a file usually disappears before the system writes it to the disk.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, readdir } from 'node:fs/promises'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import { readFully, removeFile, TemporaryFile } from '../../../protocol/stores/blobs/descriptor.js'
import { BufferPool, Staging, WRITE_BYTES } from '../../../protocol/stores/disk/writing.js'

/** All parts of an object but the last have this size. S3 demands 5 MiB. */
export const PART_BYTES = 8 * 1024 * 1024
/** Parts that are read from files or the bucket at the same time. */
const READ_AT_ONCE = 12
/** Parts that are collected in memory at the same time. */
const COLLECTED = 10

export class PartFiles {
  readonly #folder: string
  readonly #buffers = new BufferPool(WRITE_BYTES)
  readonly #parts = new BufferPool(PART_BYTES)
  readonly #queue = new ParallelQueue(READ_AT_ONCE)
  #collected = 0

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Removes what a crash left behind. */
  async start(): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o750 })
    for (const name of await readdir(this.#folder)) await removeFile(`${this.#folder}/${name}`)
  }

  create(): PartFile {
    return new PartFile(this, this.#buffers, `${this.#folder}/${randomBytes(16).toString('hex')}`)
  }

  /** Memory for one part; undefined: use a file. */
  take(): Uint8Array | undefined {
    if (this.#collected === COLLECTED) return undefined
    this.#collected++
    return this.#parts.take()
  }

  give(memory: Uint8Array): void {
    this.#collected--
    this.#parts.give(memory)
  }

  /** Waits until there is memory for a part. It is valid while `use` runs. */
  inMemory<T>(use: (memory: Uint8Array) => Promise<T>): Promise<T> {
    return this.#queue.run(async () => {
      const memory = this.#parts.take()
      try {
        return await use(memory)
      } finally {
        this.#parts.give(memory)
      }
    })
  }
}

export class PartFile {
  readonly #files: PartFiles
  /** For the first bytes, and for all of them if there is no memory. */
  readonly #staging: Staging
  #memory: Uint8Array | undefined
  #file: TemporaryFile | undefined
  #size = 0

  constructor(files: PartFiles, buffers: BufferPool, path: string) {
    this.#files = files
    this.#staging = new Staging(buffers, async () => {
      this.#file = await TemporaryFile.create(path)
      return this.#file.descriptor
    })
  }

  get size(): number {
    return this.#size
  }

  /** Takes as much of a chunk as fits, and returns the rest. */
  async push(chunk: Uint8Array): Promise<Uint8Array> {
    const part = chunk.subarray(0, PART_BYTES - this.#size)
    const { whole } = this.#staging
    if (!this.#memory && whole && this.#size + part.length > WRITE_BYTES) {
      this.#memory = this.#files.take()
      this.#memory?.set(whole)
    }
    if (this.#memory) this.#memory.set(part, this.#size)
    else await this.#staging.push(part)
    this.#size += part.length
    return chunk.subarray(part.length)
  }

  /** Calls `use` with all bytes, which are valid while it runs. */
  async read<T>(use: (bytes: Uint8Array) => Promise<T>): Promise<T> {
    const collected = this.#memory?.subarray(0, this.#size) ?? this.#staging.whole
    return collected ? use(collected) : this.#files.inMemory(async (memory) => use(await this.#readBack(memory)))
  }

  async #readBack(memory: Uint8Array): Promise<Uint8Array> {
    const bytes = memory.subarray(0, this.#size)
    if ((await readFully(await this.#staging.end(), bytes, 0)) < this.#size)
      throw new RegistryError('unavailable', 'The disk lost a part of an upload', { code: 'disk_failed' })
    return bytes
  }

  /** Must be called last. */
  async discard(): Promise<void> {
    if (this.#memory) this.#files.give(this.#memory)
    await this.#staging.release()
    await this.#file?.discard()
  }
}
