/**
 * The content store in a bucket, with a cache on the local disk. A blob is acknowledged when its bytes and its name are in the bucket.
 * Blobs are verified on their way out; those that were read recently come from the cache, as fast as from a content store on disk.
 */
import type pg from 'pg'
import type { Digest, RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import { bounded } from '../../../protocol/runtime/bounded.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import { type HashedBlob, Hasher } from '../../../protocol/stores/blobs/hashing.js'
import type { ContentStore, ListedBlob, Upload, WriteOptions } from '../../../protocol/stores/blobs/store.js'
import type { Cache } from '../../../protocol/stores/cache/cache.js'
import type { BlobDamage, Repair } from '../../../protocol/stores/disk/healing.js'
import { RunningWork } from '../../../protocol/stores/disk/running.js'
import { absent } from '../../../protocol/stores/disk/trees.js'
import { BlobTable } from './blob-table.js'
import type { S3Bucket } from './bucket.js'
import { CachedReads } from './cached-reads.js'
import { blobKey, newObject, OWNER, type PlacedBlob, partKey, treeKey } from './keys.js'
import { ObjectSeries } from './object-series.js'
import { PART_BYTES, type PartFiles } from './part-files.js'
import { BlobPlaces } from './places.js'
import { BlobReader, type ReadableBlob } from './reader.js'
import { UploadTable } from './upload-table.js'
import { BucketUploads } from './uploads.js'

export interface BucketBlobsOptions {
  bucket: S3Bucket
  pool: Pick<pg.Pool, 'query'>
  /** Several buckets can share the cache and the files. The caller closes them last. */
  cache: Cache
  files: PartFiles
  /** Fetches correct bytes when those in the bucket are damaged or missing. Default: no repair. */
  repair?: Repair
  /** Default 30 s. */
  repairTimeoutMs?: number
  /** Clients get large files that are not in the cache from the bucket, by signed URLs. */
  redirects?: boolean
  /** Awaited before blobs are deleted, and throws if they may not be. Default: they always may. */
  beforeDeleting?: () => Promise<void>
  onDamage?: (damage: BlobDamage) => void
  /** Receives errors of background work. */
  onFault?: (error: unknown) => void
  nowMs?: () => number
}

/** How often the whole bucket is searched for what crashes left behind. */
const SWEEP_MS = 86_400_000

export class BucketBlobs implements ContentStore {
  readonly #bucket: S3Bucket
  readonly #cache: Cache
  readonly #files: PartFiles
  readonly #table: BlobTable
  readonly #places: BlobPlaces
  readonly #reader: BlobReader
  readonly #reads: CachedReads
  readonly #uploads: BucketUploads
  readonly #running = new RunningWork()
  readonly #nowMs: () => number
  readonly #beforeDeleting: (() => Promise<void>) | undefined
  #sweptAtMs = Number.NEGATIVE_INFINITY

  constructor(options: BucketBlobsOptions) {
    const { bucket, pool, cache, files, nowMs = Date.now } = options
    const { onDamage = () => undefined, onFault = () => undefined } = options
    this.#bucket = bucket
    this.#cache = cache
    this.#nowMs = nowMs
    this.#beforeDeleting = options.beforeDeleting
    this.#files = files
    this.#table = new BlobTable(pool, bucket.name)
    this.#places = new BlobPlaces({ bucket, table: this.#table, nowMs, onDamage })
    const repair = options.repair ?? (async () => undefined)
    this.#reader = new BlobReader({ bucket, repair, repairTimeoutMs: options.repairTimeoutMs ?? 30_000, onDamage })
    this.#reads = new CachedReads({
      cache,
      files,
      places: this.#places,
      reader: this.#reader,
      link: options.redirects ? (...object) => bucket.link(...object) : undefined,
      onFault,
    })
    this.#uploads = new BucketUploads({
      bucket,
      files: this.#files,
      table: new UploadTable(pool, bucket.name),
      nowMs,
      run: (work) => this.#running.run(work),
      record: async (hashed, object, parts) => {
        if (await this.#places.holds(hashed.stored.digest)) return false
        await this.#record(hashed, object, parts)
        return true
      },
      write: (body, writing) => this.#write(body, writing),
    })
  }

  /**
   * Finds out whether the bucket can be used, and marks it as this registry's own. Throws `conflict` if it is another's: each would delete
   * the files of the other as garbage.
   */
  async claim(fleet: string): Promise<void> {
    const owner = await this.#bucket.text(OWNER)
    if (owner === undefined) await this.#bucket.put(OWNER, Buffer.from(fleet))
    else if (owner !== fleet)
      throw new RegistryError('conflict', `${this.#bucket.name} belongs to another registry; choose another prefix`)
  }

  /** Must be called before bytes are moved here: somebody may have changed the bucket since it was last used. */
  async renew(): Promise<void> {
    await this.#beforeDeleting?.()
    await this.#running.run(() => this.#places.renew())
  }

  async close(): Promise<void> {
    await this.#running.close()
    await this.#reads.close()
    this.#bucket.close()
  }

  async probe(): Promise<void> {
    await this.#bucket.text(OWNER)
  }

  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    return this.#reads.open(file, scope)
  }

  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    return this.#reads.ready(file, scope)
  }

  async *check(stored: StoredBlob, scope: string, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const blob = await this.#reads.find(stored, scope)
    try {
      const isHealed = yield* this.#reader.read(blob, { start: 0, end: stored.size }, signal)
      if (isHealed) await this.#running.run(() => this.#replace(blob))
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'corrupt')) throw error
      if (await this.#places.forgetIfGone(blob.placed)) throw absent(stored.digest)
      this.#places.noteDamage(blob.placed)
      throw error
    }
  }

  async leaves(stored: StoredBlob): Promise<Uint8Array> {
    return stored.size === 0 ? new Uint8Array(0) : this.#reads.leaves(stored)
  }

  async has(digest: Digest): Promise<boolean> {
    return (await this.#places.find(digest)) !== undefined
  }

  async write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob> {
    return this.#running.run(() => this.#write(body, options))
  }

  async begin(id?: string): Promise<Upload> {
    return this.#uploads.begin(id)
  }

  async resume(id: string): Promise<Upload | undefined> {
    return this.#uploads.resume(id)
  }

  async *unverified(digest: Digest, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      yield* this.#places.read(digest, signal)
    } catch (error) {
      throw error instanceof RegistryError && error.kind === 'missing' ? absent(digest) : error
    }
  }

  list(): AsyncIterable<ListedBlob> {
    return this.#table.list()
  }

  async delete(digest: Digest, writtenBeforeMs?: number): Promise<boolean> {
    return this.#running.run(async () => {
      await this.#beforeDeleting?.()
      // The row goes first, so that a writer of the same bytes either keeps it or writes objects of its own.
      const placed = await this.#table.delete({ digest }, writtenBeforeMs)
      if (!placed) return false
      await this.#cache.remove(digest)
      await this.#places.remove(placed)
      return true
    })
  }

  /** Once a day, this also searches the bucket for what crashes left behind. */
  async expireUploads(beforeMs: number): Promise<number> {
    await this.#beforeDeleting?.()
    const expired = await this.#uploads.expire(beforeMs)
    if (this.#nowMs() - this.#sweptAtMs < SWEEP_MS) return expired
    await this.#places.sweep(beforeMs)
    this.#sweptAtMs = this.#nowMs()
    return expired
  }

  async #write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob> {
    const hasher = new Hasher(options.hashes, options.expected)
    const object = newObject()
    const writer = new ObjectSeries({ bucket: this.#bucket, files: this.#files }, (index) => partKey(object, index))
    async function* uploaded(): AsyncGenerator<Uint8Array, void, undefined> {
      for await (const chunk of bounded(body, options.limit, options.signal)) {
        hasher.update(chunk)
        await writer.push(chunk)
        yield chunk
      }
    }
    try {
      // The parts of an unfinished object cannot be read, so those who wait for a large one read its copy in the cache.
      await this.#cache.take(uploaded(), (options.size ?? 0) > PART_BYTES ? options : {})
      const hashed = hasher.finish()
      const { stored } = hashed
      if (await this.#places.holds(stored.digest)) return stored
      const isSingle = await writer.single(async (bytes) => {
        const kept = this.#reads.keep(hashed, bytes)
        // The bytes must stay as they are until both have them.
        await this.#putWhole(hashed, object, bytes).finally(() => kept)
        return true
      })
      if (isSingle) return stored
      await this.#record(hashed, object, await writer.finish())
      return stored
    } finally {
      await writer.close()
    }
  }

  async #putWhole({ stored }: HashedBlob, object: string, bytes: Uint8Array): Promise<void> {
    const placed = { digest: stored.digest, object, size: stored.size, parts: null }
    await this.#bucket.put(blobKey(placed), bytes)
    failpoint('bytes-synced')
    await this.#places.add(placed)
    failpoint('names-synced')
  }

  /** Names bytes that are complete in the bucket. The blob is durable when this returns. */
  async #record({ stored, leaves }: HashedBlob, object: string, parts: number[]): Promise<void> {
    const placed: PlacedBlob = { digest: stored.digest, object, size: stored.size, parts }
    failpoint('bytes-synced')
    await this.#bucket.put(treeKey(placed), leaves)
    failpoint('blob-renamed')
    await this.#places.add(placed)
    failpoint('names-synced')
    this.#reader.remember(stored.root, leaves)
  }

  /** Writes a blob anew whose objects are damaged. */
  async #replace(blob: ReadableBlob): Promise<void> {
    const { size } = blob.stored
    await this.#table.delete(blob.placed)
    await this.#write(this.#reader.read(blob, { start: 0, end: size }), { limit: size })
    await this.#places.remove(blob.placed)
  }
}
