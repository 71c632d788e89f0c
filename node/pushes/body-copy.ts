/**
 * The copy of a request body that a node makes while it forwards it. Copies lie outside the cache and use only free space, so they evict
 * nothing. A copy that finds no room is given up, and no write of one ever throws.
 */
import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises'
import { join } from 'node:path'

/** What all copies share. */
export interface CopySpace {
  folder: string
  /** The bytes that copies may still take. */
  left: number
  /** Returns the bytes that the disk has to spare. */
  spare: () => number
}

/** The beginning of a body stays in memory, so log-ins and other small writes never reach the disk. */
const HEAD_BYTES = 16 * 1024
const CHECK_DISK_BYTES = 1024 * 1024
const READ_BYTES = 512 * 1024

export class BodyCopy {
  readonly #space: CopySpace
  readonly #path: string
  #head = Buffer.alloc(0)
  #file: FileHandle | undefined
  #size = 0
  /** The size up to which the disk is known to have room. */
  #checked = HEAD_BYTES
  #state: 'open' | 'complete' | 'dropped' = 'open'
  #writing: Promise<void> = Promise.resolve()

  constructor(space: CopySpace) {
    this.#space = space
    this.#path = join(space.folder, randomUUID())
  }

  /** 0 once it was dropped. */
  get size(): number {
    return this.#size
  }

  /** Passes the body on. Each chunk is written while it is being sent. */
  async *watch(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of body) {
      if (this.#state === 'open') this.#writing = this.#write(chunk).catch(() => this.#remove())
      yield chunk
      await this.#writing
    }
  }

  /** Takes no further bytes, and makes the copy readable. The primary may answer before the body has ended. */
  async complete(): Promise<void> {
    if (this.#state === 'open') this.#state = 'complete'
    await this.#writing
    await this.#file?.close().catch(() => this.#remove())
  }

  async drop(): Promise<void> {
    await this.complete()
    await this.#remove()
  }

  /** `end` is exclusive. */
  async *read(start = 0, end = this.#size): AsyncGenerator<Buffer, void, undefined> {
    if (start < this.#head.length) yield this.#head.subarray(start, end)
    const [from, to] = [Math.max(0, start - HEAD_BYTES), Math.min(end, this.#size) - HEAD_BYTES]
    if (from < to) yield* createReadStream(this.#path, { start: from, end: to - 1, highWaterMark: READ_BYTES })
  }

  async #write(chunk: Uint8Array): Promise<void> {
    const space = this.#space
    this.#size += chunk.length
    space.left -= chunk.length
    if (space.left < 0) return this.#remove()
    const forHead = chunk.subarray(0, HEAD_BYTES - this.#head.length)
    if (forHead.length > 0) this.#head = Buffer.concat([this.#head, forHead])
    if (forHead.length === chunk.length) return
    if (this.#size > this.#checked) {
      if (space.spare() < chunk.length + CHECK_DISK_BYTES) return this.#remove()
      this.#checked = this.#size + CHECK_DISK_BYTES
    }
    if (!this.#file) await mkdir(space.folder, { recursive: true, mode: 0o700 })
    this.#file ??= await open(this.#path, 'ax', 0o600)
    await this.#file.appendFile(chunk.subarray(forHead.length))
  }

  async #remove(): Promise<void> {
    const file = this.#file
    this.#state = 'dropped'
    this.#space.left += this.#size
    ;[this.#size, this.#head, this.#file] = [0, Buffer.alloc(0), undefined]
    // The next start removes what a failing disk keeps.
    if (file) await Promise.allSettled([file.close(), rm(this.#path, { force: true })])
  }
}
