/** Backups in a bucket. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { guard } from '../../network/guard.js'
import { isMissing, S3Bucket, type S3BucketOptions } from '../../storage/s3/bucket.js'
import { bucketLocation } from '../../storage/s3/location.js'
import { mayContinue, ObjectSeries } from '../../storage/s3/object-series.js'
import { PartFiles } from '../../storage/s3/part-files.js'
import type { ListedVaultFile, VaultFiles, VaultRange } from './files.js'

export class BucketFiles implements VaultFiles {
  readonly #bucket: S3Bucket
  /** Parts of large files on their way. */
  readonly #folder: string
  readonly #parts: PartFiles
  /** Listed files that may have further objects. */
  readonly #long = new Set<string>()

  private constructor(bucket: S3Bucket, folder: string) {
    this.#bucket = bucket
    this.#folder = folder
    this.#parts = new PartFiles(folder)
  }

  /** `allow`: address ranges and hosts that the service may have besides public addresses. */
  static async open(
    url: string,
    allow: readonly string[],
    options: Pick<S3BucketOptions, 'mostParts' | 'credentials'> = {},
  ): Promise<BucketFiles> {
    const location = bucketLocation(url)
    const bucket = await S3Bucket.open({ location, guard: guard([...allow]), ...options })
    return new BucketFiles(bucket, await mkdtemp(join(tmpdir(), 'cairn-parts-')))
  }

  async write(path: string, bytes: AsyncIterable<Uint8Array>): Promise<void> {
    const writer = new ObjectSeries({ bucket: this.#bucket, files: this.#parts }, (index) => keyOf(path, index))
    try {
      for await (const chunk of bytes) await writer.push(chunk)
      await writer.finish()
    } finally {
      await writer.close()
    }
  }

  async *read(path: string, range?: VaultRange): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      if (range) yield* this.#bucket.stream(path, range.start, range.end)
      else for await (const [key, size] of this.#objects(path)) yield* this.#bucket.stream(key, 0, size)
    } catch (error) {
      throw isMissing(error) ? lacks(path) : error
    }
  }

  async has(path: string): Promise<boolean> {
    return (await this.#bucket.size(path)) !== undefined
  }

  async *list(folder: string): AsyncGenerator<ListedVaultFile, void, undefined> {
    for await (const { key, size, writtenAtMs } of this.#bucket.list(folder === '' ? '' : `${folder}/`)) {
      if (CONTINUED.test(key)) continue
      if (mayContinue(this.#bucket, size)) this.#long.add(key)
      yield { path: key, size, writtenAtMs }
    }
  }

  async delete(path: string): Promise<void> {
    const further: string[] = []
    if (this.#long.delete(path)) for await (const [key] of this.#objects(path)) further.push(key)
    await this.#bucket.delete(path)
    for (const key of further) await this.#bucket.delete(key)
  }

  async settle(): Promise<void> {}

  /** The objects of a file with their sizes, in order. Throws `missing` if there is none. */
  async *#objects(path: string): AsyncGenerator<[key: string, size: number], void, undefined> {
    for (let index = 0, isLast = false; !isLast; index++) {
      const key = keyOf(path, index)
      const size = await this.#bucket.size(key)
      if (size === undefined && index === 0) throw lacks(path)
      if (size !== undefined) yield [key, size]
      isLast = size === undefined || !mayContinue(this.#bucket, size)
    }
  }

  async close(): Promise<void> {
    this.#bucket.close()
    await rm(this.#folder, { recursive: true, force: true })
  }
}

/** Files that are too long for one object continue in `PATH+1`, `PATH+2` and so on. */
const CONTINUED = /\+\d+$/

function keyOf(path: string, index: number): string {
  return index === 0 ? path : `${path}+${index}`
}

function lacks(path: string): RegistryError {
  return new RegistryError('missing', `The backup lacks ${path}`)
}
