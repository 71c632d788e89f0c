/**
 * Uploads in several requests. Each request adds an object, so nothing is written twice, and any process can continue an upload: the state
 * is in the database. Hash states are kept in memory; another process reads the bytes again when it continues.
 */

import type { HashName, StoredBlob } from '../../../protocol/contract/records/files.js'
import { bounded } from '../../../protocol/runtime/bounded.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { BrokenOff, untilBroken } from '../../../protocol/stores/blobs/broken-off.js'
import { type HashedBlob, Hasher } from '../../../protocol/stores/blobs/hashing.js'
import { isUploadId } from '../../../protocol/stores/blobs/layout.js'
import type { Upload, WriteOptions } from '../../../protocol/stores/blobs/store.js'
import { UploadById } from '../../../protocol/stores/blobs/upload-by-id.js'
import type { S3Bucket } from './bucket.js'
import { newObject, partKey } from './keys.js'
import { mayContinue } from './object-series.js'
import { ObjectWriter } from './object-writer.js'
import type { PartFiles } from './part-files.js'
import type { UploadRow, UploadTable } from './upload-table.js'

export interface BucketUploadsParts {
  bucket: S3Bucket
  files: PartFiles
  table: UploadTable
  nowMs: () => number
  run: <T>(work: () => Promise<T>) => Promise<T>
  /** Names complete objects, and ends their upload. False: the same bytes are stored already, and the objects are not needed. */
  record: (hashed: HashedBlob, object: string, parts: number[]) => Promise<boolean>
  write: (body: AsyncIterable<Uint8Array>, options: WriteOptions) => Promise<StoredBlob>
}

/** Maximum number of hash states in memory. */
const STATES = 1000
/** A blob of more objects would be slow to read, so it is written again as one. */
const MOST_PARTS = 32

export class BucketUploads {
  readonly #parts: BucketUploadsParts
  readonly #hashers = lru<Hasher>(STATES)
  /** Uploads that a request is working on, and how many of their bytes are durable. */
  readonly #busy = new Map<string, number>()

  constructor(parts: BucketUploadsParts) {
    this.#parts = parts
  }

  /** Throws `conflict` if the id is taken. */
  async begin(id = newObject()): Promise<Upload> {
    if (!isUploadId(id))
      throw new RegistryError('invalid', 'An upload is named by 1 to 64 lowercase hexadecimal digits')
    if (!(await this.#parts.table.add(id, newObject(), this.#parts.nowMs())))
      throw new RegistryError('conflict', 'An upload of this name has already begun')
    this.#hashers.set(id, new Hasher())
    return new UploadById(this, id, 0)
  }

  async resume(id: string): Promise<Upload | undefined> {
    const running = this.#busy.get(id)
    if (running !== undefined) return new UploadById(this, id, running)
    const found = isUploadId(id) ? await this.#parts.table.find(id) : undefined
    const row = found && found.multipart !== null ? await this.#alone(id, () => this.#find(id)) : found
    return row && new UploadById(this, id, sum(row.parts))
  }

  /** See `Upload`. If the body breaks off, the bytes received so far are kept. If it exceeds its limit, or the bucket fails, none are. */
  async append(id: string, body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<number> {
    const { bucket, files, table, nowMs } = this.#parts
    return this.#alone(id, async () => {
      const row = demanded(await this.#find(id))
      const before = sum(row.parts)
      this.#busy.set(id, before)
      const hasher = await this.#hasher(row, options.hashes ?? [], options.signal)
      this.#hashers.delete(id)
      let index = row.parts.length
      const next = () =>
        new ObjectWriter({
          bucket,
          files,
          key: partKey(row.object, index++),
          onBegin: ({ upload }) => table.writing(id, upload),
        })
      let writer = next()
      const finish = async () => {
        await writer.finish()
        await table.written(id, writer.size, nowMs())
      }
      let broken: BrokenOff | undefined
      try {
        for await (const chunk of untilBroken(bounded(body, options.limit - before, options.signal))) {
          if (chunk instanceof BrokenOff) broken = chunk
          else {
            if (mayContinue(bucket, writer.size)) {
              await finish()
              await writer.close()
              writer = next()
            }
            hasher.update(chunk)
            await writer.push(chunk)
          }
        }
        if (writer.size > 0) await finish()
      } catch (error) {
        await writer.close()
        await table.written(id, undefined, nowMs())
        throw error
      }
      await writer.close()
      this.#hashers.set(id, hasher)
      if (broken) throw broken.cause
      return hasher.size
    })
  }

  async commit(id: string, hashes: readonly HashName[]): Promise<StoredBlob> {
    const { record, write } = this.#parts
    return this.#alone(id, async () => {
      const row = demanded(await this.#find(id))
      const size = sum(row.parts)
      if (row.parts.length === 0 || row.parts.length > MOST_PARTS) {
        const stored = await write(this.#read(row), { limit: size, hashes })
        await this.#remove(id)
        return stored
      }
      const hashed = (await this.#hasher(row, hashes)).finish()
      this.#hashers.delete(id)
      if (!(await record(hashed, row.object, row.parts))) await this.#remove(id)
      return hashed.stored
    })
  }

  async abort(id: string): Promise<void> {
    await this.#alone(id, () => this.#remove(id))
  }

  /** Removes uploads that have not grown since `beforeMs`, and returns their number. */
  async expire(beforeMs: number): Promise<number> {
    const idle = (await this.#parts.table.idle(beforeMs)).filter((id) => !this.#busy.has(id))
    for (const id of idle) await this.abort(id)
    return idle.length
  }

  /** Completes the object that a killed process was writing, with the parts that have arrived. */
  async #find(id: string): Promise<UploadRow | undefined> {
    const { bucket, table, nowMs } = this.#parts
    const row = await table.find(id)
    if (!row || row.multipart === null) return row
    const object = { key: partKey(row.object, row.parts.length), upload: row.multipart }
    const arrived = await bucket.parts(object)
    if (arrived && arrived.size > 0) await bucket.finishParts(object, arrived.parts, arrived.size)
    else if (arrived) await bucket.dropParts(object)
    // Without such an upload, the object may have been completed just before the process ended.
    const size = arrived ? arrived.size || undefined : await bucket.size(object.key)
    await table.written(id, size, nowMs())
    return table.find(id)
  }

  /** The hash state for the bytes in the bucket, from memory or computed again. */
  async #hasher(row: UploadRow, hashes: readonly HashName[], signal?: AbortSignal): Promise<Hasher> {
    const kept = this.#hashers.get(row.id)
    if (kept?.size === sum(row.parts) && kept.has(hashes)) return kept
    const hasher = new Hasher(hashes)
    for await (const chunk of this.#read(row, signal)) hasher.update(chunk)
    return hasher
  }

  async *#read({ object, parts }: UploadRow, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    for (const [index, size] of parts.entries())
      yield* this.#parts.bucket.stream(partKey(object, index), 0, size, signal)
  }

  async #remove(id: string): Promise<void> {
    const { bucket, table } = this.#parts
    this.#hashers.delete(id)
    const row = await table.delete(id)
    if (!row) return
    const { object, parts, multipart } = row
    // What cannot be removed now is found when the bucket is searched.
    await Promise.allSettled([
      ...parts.map((_, index) => bucket.delete(partKey(object, index))),
      ...(multipart === null ? [] : [bucket.dropParts({ key: partKey(object, parts.length), upload: multipart })]),
    ])
  }

  /** Two requests that append to the same upload at the same time would mix their bytes. */
  async #alone<T>(id: string, work: () => Promise<T>): Promise<T> {
    if (this.#busy.has(id)) throw new RegistryError('conflict', 'Another request is working on this upload')
    this.#busy.set(id, 0)
    try {
      return await this.#parts.run(work)
    } finally {
      this.#busy.delete(id)
    }
  }
}

function demanded(row: UploadRow | undefined): UploadRow {
  if (row) return row
  throw new RegistryError('missing', 'There is no such upload')
}

function sum(sizes: readonly number[]): number {
  return sizes.reduce((total, size) => total + size, 0)
}
