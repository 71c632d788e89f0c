/**
 * Uploads in several requests. Each upload is a file in uploads/, whose length is the progress. The hash state is kept in memory while the
 * process runs; after a restart, the bytes on disk are hashed again once the upload continues. This relies on a file system that never
 * extends a file before its bytes are written (ext4, XFS, btrfs, ZFS, APFS; not ext4 with data=writeback).
 */
import { randomBytes } from 'node:crypto'
import { lstat, readdir } from 'node:fs/promises'
import { LRUCache } from 'lru-cache'
import type { HashName, StoredBlob } from '../../contract/records/files.js'
import { bounded } from '../../runtime/bounded.js'
import { RegistryError } from '../../runtime/errors.js'
import { BrokenOff, untilBroken } from '../blobs/broken-off.js'
import {
  closeFile,
  createFile,
  openFile,
  readFully,
  removeFile,
  statOf,
  TemporaryFile,
  truncateFile,
} from '../blobs/descriptor.js'
import { FileHasher, HASHED_AT_ONCE_BYTES } from '../blobs/file-hasher.js'
import { isUploadId } from '../blobs/layout.js'
import type { Upload, WriteOptions } from '../blobs/store.js'
import { UploadById } from '../blobs/upload-by-id.js'
import type { Shelf } from './shelf.js'
import { type BufferPool, Staging } from './writing.js'

/** Maximum number of hash states in memory. Other uploads are hashed again. */
const STATES = 1000

export class Uploads {
  readonly #shelf: Shelf
  readonly #buffers: BufferPool
  readonly #run: <T>(work: () => Promise<T>) => Promise<T>
  readonly #hashers = new LRUCache<string, FileHasher>({
    max: STATES,
    dispose: (hasher, _, reason) => reason === 'delete' || hasher.close(),
  })
  /** Uploads that a request is currently working on, and how many of their bytes are durable. */
  readonly #busy = new Map<string, number>()

  constructor(shelf: Shelf, buffers: BufferPool, run: <T>(work: () => Promise<T>) => Promise<T>) {
    this.#shelf = shelf
    this.#buffers = buffers
    this.#run = run
  }

  /** Releases the hash states. Call it when no request works on an upload. */
  close(): void {
    for (const hasher of this.#hashers.values()) hasher.close()
    this.#hashers.clear()
  }

  /** Throws `conflict` if the id is taken. */
  async begin(id = randomBytes(16).toString('hex')): Promise<Upload> {
    return this.#alone(id, async () => {
      const descriptor = await createFile(this.#shelf.layout.upload(id))
      if (descriptor === undefined) throw new RegistryError('conflict', 'An upload of this name has already begun')
      await closeFile(descriptor)
      await this.#shelf.folder(this.#shelf.layout.uploads).sync()
      this.#hashers.set(id, new FileHasher())
      return new UploadById(this, id, 0)
    })
  }

  async resume(id: string): Promise<Upload | undefined> {
    const descriptor = await openFile(this.#shelf.layout.upload(id), 'write')
    if (descriptor === undefined) return undefined
    try {
      const running = this.#busy.get(id)
      if (running !== undefined) return new UploadById(this, id, running)
      // Bytes that a killed process wrote but did not sync count too, and must be durable before the offset is reported.
      if (!this.#hashers.has(id)) await this.#shelf.syncBytes(descriptor)
      return new UploadById(this, id, statOf(descriptor).size)
    } finally {
      await closeFile(descriptor)
    }
  }

  /** See `Upload`. If the body breaks off, the bytes received so far are kept. If it exceeds its limit, or the disk fails, none are. */
  async append(id: string, body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<number> {
    return this.#alone(id, async () => {
      const descriptor = await this.#open(id)
      const before = statOf(descriptor).size
      this.#busy.set(id, before)
      let hasher: FileHasher | undefined
      try {
        hasher = await this.#takeHasher(id, descriptor, options.hashes ?? [])
        const broken = await this.#gather(id, descriptor, hasher, body, options)
        this.#hashers.set(id, hasher)
        if (broken) throw broken
        return hasher.size
      } catch (error) {
        if (error instanceof BrokenOff) throw error.cause
        hasher?.close()
        await truncateFile(descriptor, before)
        throw error
      } finally {
        await closeFile(descriptor)
      }
    })
  }

  async commit(id: string, hashes: readonly HashName[]): Promise<StoredBlob> {
    return this.#alone(id, async () => {
      const file = new TemporaryFile(this.#shelf.layout.upload(id), await this.#open(id))
      let hasher: FileHasher | undefined
      try {
        hasher = await this.#takeHasher(id, file.descriptor, hashes)
        const { stored, leaves } = await hasher.finish()
        if (this.#shelf.isForPack(stored.digest, stored.size)) await this.#pack(file, stored)
        else await this.#shelf.place(file, stored.digest, leaves)
        return stored
      } finally {
        hasher?.close()
        file.close()
      }
    })
  }

  async abort(id: string): Promise<void> {
    await this.#alone(id, async () => {
      this.#hashers.get(id)?.close()
      this.#hashers.delete(id)
      await removeFile(this.#shelf.layout.upload(id))
    })
  }

  /** Deletes uploads that have not grown since `beforeMs` (milliseconds since 1970), and returns their number. */
  async expire(beforeMs: number): Promise<number> {
    let expired = 0
    for (const id of await readdir(this.#shelf.layout.uploads)) {
      const stat = isUploadId(id) ? await lstat(this.#shelf.layout.upload(id)).catch(() => undefined) : undefined
      if (!stat || stat.mtimeMs >= beforeMs || this.#busy.has(id)) continue
      await this.abort(id)
      expired++
    }
    return expired
  }

  async #pack(file: TemporaryFile, { digest, size }: StoredBlob): Promise<void> {
    const bytes = Buffer.alloc(size)
    if (size > 0) await readFully(file.descriptor, bytes, 0)
    await this.#shelf.packs.write(digest, bytes)
    await removeFile(file.path)
  }

  /** Returns why the body broke off, if it did. The bytes received before that are durable and included in the hash state. */
  async #gather(
    id: string,
    descriptor: number,
    hasher: FileHasher,
    body: AsyncIterable<Uint8Array>,
    options: WriteOptions,
  ): Promise<BrokenOff | undefined> {
    const path = this.#shelf.layout.upload(id)
    const staging = new Staging(this.#buffers, async () => descriptor, hasher.size)
    let broken: BrokenOff | undefined
    try {
      for await (const chunk of untilBroken(bounded(body, options.limit - hasher.size, options.signal))) {
        if (chunk instanceof BrokenOff) broken = chunk
        else {
          hasher.update(chunk)
          await staging.push(chunk)
          hasher.wrote(path, staging.written)
        }
      }
      await staging.end()
      hasher.wrote(path, hasher.size)
      await this.#shelf.syncBytes(descriptor)
    } finally {
      await staging.release()
    }
    return broken
  }

  /** The hash state for the bytes in the file, from memory or computed again. The caller must put it back or close it. */
  async #takeHasher(id: string, descriptor: number, hashes: readonly HashName[]): Promise<FileHasher> {
    const { size } = statOf(descriptor)
    const kept = this.#hashers.get(id)
    this.#hashers.delete(id)
    if (kept?.size === size && kept.has(hashes)) return kept
    kept?.close()
    const hasher = new FileHasher(hashes)
    if (size > HASHED_AT_ONCE_BYTES) {
      hasher.skip(size)
      hasher.wrote(this.#shelf.layout.upload(id), size)
    } else if (size > 0) {
      const bytes = Buffer.allocUnsafeSlow(size)
      if ((await readFully(descriptor, bytes, 0)) < size)
        throw new RegistryError('corrupt', 'The bytes of an upload became fewer')
      hasher.update(bytes)
    }
    return hasher
  }

  async #open(id: string): Promise<number> {
    const descriptor = await openFile(this.#shelf.layout.upload(id), 'write')
    if (descriptor === undefined) throw new RegistryError('missing', 'There is no such upload')
    return descriptor
  }

  /** Two requests that append to the same upload at the same time would mix their bytes. */
  async #alone<T>(id: string, work: () => Promise<T>): Promise<T> {
    if (this.#busy.has(id)) throw new RegistryError('conflict', 'Another request is working on this upload')
    this.#busy.set(id, 0)
    try {
      return await this.#run(work)
    } finally {
      this.#busy.delete(id)
    }
  }
}
