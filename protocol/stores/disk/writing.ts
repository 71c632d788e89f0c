/**
 * Turns an incoming body into a blob, and hashes its bytes meanwhile. A small body is collected in memory and appended to a pack. A
 * larger one is written to a file, which gets its name once the bytes are durable.
 */

import type { Digest, StoredBlob } from '../../contract/records/files.js'
import { bounded } from '../../runtime/bounded.js'
import { closeFile, openFile, readFully, type TemporaryFile, writeFully } from '../blobs/descriptor.js'
import { FileHasher, HASHED_AT_ONCE_BYTES } from '../blobs/file-hasher.js'
import type { HashedBlob } from '../blobs/hashing.js'
import { PACKED_BYTES } from '../blobs/layout.js'
import type { WriteOptions } from '../blobs/store.js'
import type { Shelf } from './shelf.js'

/**
 * A long body waits while the disk or the hashing is more than two such stretches behind. Otherwise its last byte would be followed by a
 * pause that grows with its size, during which senders and readers give up.
 */
export const STRETCH_BYTES = 64 * 1024 * 1024

export async function storeBody(
  shelf: Shelf,
  buffers: BufferPool,
  body: AsyncIterable<Uint8Array>,
  options: WriteOptions,
): Promise<StoredBlob> {
  const hasher = new FileHasher(options.hashes, options.expected)
  const first: Uint8Array[] = []
  let file: TemporaryFile | undefined
  let staging: Staging | undefined
  let stretch: { end: number; done?: Promise<void> } = { end: 0 }
  try {
    for await (const chunk of bounded(body, options.limit, options.signal)) {
      hasher.update(chunk)
      if (hasher.size <= PACKED_BYTES) {
        first.push(Buffer.from(chunk))
        continue
      }
      staging ??= new Staging(buffers, async () => {
        file = await shelf.create()
        const { path } = file
        options.onWriting?.((into, position) => readWritten(path, into, position))
        return file.descriptor
      })
      for (const part of first.splice(0)) await staging.push(part)
      await staging.push(chunk)
      if (file) hasher.wrote(file.path, staging.written)
      if (!file || staging.written < stretch.end + STRETCH_BYTES) continue
      await stretch.done
      stretch = { end: staging.written, done: whileSyncing(shelf, file, hasher.reached(staging.written)) }
      // The next stretch or the end reports a failure.
      stretch.done?.catch(() => undefined)
    }
    await staging?.end()
    await stretch.done
    const { stored, leaves } = file ? await finishFile(shelf, file, hasher) : await hasher.finish()
    if (file) await shelf.place(file, stored.digest, leaves)
    else await storeVerified(shelf, stored.digest, (first.length === 1 && first[0]) || Buffer.concat(first))
    return stored
  } catch (error) {
    await Promise.allSettled([staging?.release(), stretch.done])
    await file?.discard()
    throw error
  } finally {
    hasher.close()
    await staging?.release()
    file?.close()
  }
}

/** Opens the file anew, because the writer may close, rename or remove it at any time. */
async function readWritten(path: string, into: Uint8Array, position: number): Promise<number> {
  const descriptor = await openFile(path, 'read')
  return descriptor === undefined ? 0 : readFully(descriptor, into, position).finally(() => closeFile(descriptor))
}

function finishFile(shelf: Shelf, file: TemporaryFile, hasher: FileHasher): Promise<HashedBlob> {
  hasher.wrote(file.path, hasher.size)
  return hasher.size > HASHED_AT_ONCE_BYTES ? whileSyncing(shelf, file, hasher.finish()) : hasher.finish()
}

/** The disk writes a long body while a thread hashes it. Both have ended when this returns or throws. */
async function whileSyncing<T>(shelf: Shelf, file: TemporaryFile, hashing: Promise<T>): Promise<T> {
  const syncing = shelf.syncBytes(file.descriptor)
  await Promise.allSettled([syncing, hashing])
  await syncing
  return hashing
}

/** Stores a small blob, which needs no leaf hashes (blobs/layout.ts). The caller must have verified the bytes. Replaces a damaged blob. */
export async function storeVerified(shelf: Shelf, digest: Digest, bytes: Uint8Array): Promise<void> {
  if (shelf.isForPack(digest, bytes.length)) await shelf.packs.write(digest, bytes)
  else if (!(await shelf.holds(digest, bytes))) await storeAsFile(shelf, digest, bytes)
}

/** Gives a small blob a file of its own, replacing an existing one. */
export async function storeAsFile(shelf: Shelf, digest: Digest, bytes: Uint8Array): Promise<void> {
  const file = await shelf.create()
  try {
    await writeFully(file.descriptor, bytes, 0)
    await shelf.place(file, digest, new Uint8Array(0))
  } catch (error) {
    await file.discard()
    throw error
  } finally {
    file.close()
  }
}

/**
 * Collects chunks in 256 KiB buffers on their way to a file, so that one buffer can be hashed and filled while the disk writes the other.
 * For a body that fits into one buffer, no file is created until `end` is called, because it may not be needed.
 */
export class Staging {
  readonly #buffers: BufferPool
  readonly #create: () => Promise<number>
  #position: number
  #written: number
  #descriptor: number | undefined
  #buffer: Uint8Array
  #filled = 0
  #spare: Uint8Array | undefined
  #writing: Promise<void> | undefined
  #released = false

  /** Writes from `position` on, to the descriptor that `create` returns when it is first needed. */
  constructor(buffers: BufferPool, create: () => Promise<number>, position = 0) {
    this.#buffers = buffers
    this.#create = create
    this.#position = position
    this.#written = position
    this.#buffer = buffers.take()
  }

  /** The position up to which the file is known to be written. */
  get written(): number {
    return this.#written
  }

  /** The whole body, as long as nothing has been written. */
  get whole(): Uint8Array | undefined {
    return this.#descriptor === undefined ? this.#buffer.subarray(0, this.#filled) : undefined
  }

  /** The chunk may be reused when this returns. */
  async push(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length;) {
      if (this.#filled === this.#buffer.length) await this.#flush()
      const part = chunk.subarray(at, at + this.#buffer.length - this.#filled)
      this.#buffer.set(part, this.#filled)
      this.#filled += part.length
      at += part.length
    }
  }

  /** Writes the remaining bytes. The system may still have them in memory only. */
  async end(): Promise<number> {
    const descriptor = await this.#flush()
    await this.#writing
    return descriptor
  }

  /** Always call this last. It waits for a write in progress and returns the buffers to the pool. Calling it twice is harmless. */
  async release(): Promise<void> {
    await this.#writing?.catch(() => undefined)
    if (this.#released) return
    this.#released = true
    this.#buffers.give(this.#buffer)
    if (this.#spare) this.#buffers.give(this.#spare)
  }

  async #flush(): Promise<number> {
    this.#descriptor ??= await this.#create()
    await this.#writing
    this.#written = this.#position
    const full = this.#buffer
    const written = writeFully(this.#descriptor, full.subarray(0, this.#filled), this.#position)
    // The next flush, `end` or `release` awaits this write. Until then, a failure must not end the process as an unhandled rejection.
    written.catch(() => undefined)
    this.#writing = written
    this.#position += this.#filled
    this.#buffer = this.#spare ?? this.#buffers.take()
    this.#spare = full
    this.#filled = 0
    return this.#descriptor
  }
}

/** Size of a read, and of the chunks passed on. A switch to the thread pool costs about as much as copying this many bytes. */
export const READ_BYTES = 512 * 1024
export const WRITE_BYTES = 256 * 1024

const KEPT_BYTES = 16 * 1024 * 1024
const PLENTY_BYTES = 8 * 1024 * 1024
const CROWDED_BYTES = 32 * 1024 * 1024

/**
 * A pool of reusable buffers of one size, each aligned to a memory page: processors copy to aligned buffers up to four times as fast as to
 * where `malloc` may put them. The pool keeps 16 MiB; additional buffers under load are left to the garbage collector.
 */
export class BufferPool {
  readonly #bytes: number
  readonly #free: Uint8Array[] = []
  #taken = 0

  /** `bytes`: size of each buffer. */
  constructor(bytes: number) {
    this.#bytes = bytes
  }

  /** Few buffers are in use, so a reader may take a second one to read one chunk ahead. With many readers, their reads overlap anyway. */
  get plenty(): boolean {
    return this.#taken * this.#bytes < PLENTY_BYTES
  }

  /** Many buffers are in use, so additional readers get smaller chunks. All of them may be slow and keep their buffers for hours. */
  get crowded(): boolean {
    return this.#taken * this.#bytes >= CROWDED_BYTES
  }

  take(): Uint8Array {
    this.#taken++
    // A resizable ArrayBuffer gets memory pages of its own.
    return this.#free.pop() ?? this.#whole(new ArrayBuffer(this.#bytes, { maxByteLength: this.#bytes }))
  }

  /** Returns a buffer, or a view of it, to the pool. Call it once for each buffer taken, and do not use the buffer afterwards. */
  give({ buffer }: Uint8Array): void {
    this.#taken--
    if (this.#free.length * this.#bytes < KEPT_BYTES) this.#free.push(this.#whole(buffer))
  }

  #whole(buffer: ArrayBufferLike): Uint8Array {
    return new Uint8Array(buffer, 0, this.#bytes)
  }
}
