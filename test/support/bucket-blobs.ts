/** A content store in a bucket of a real S3 service, with its database and its cache. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { guard } from '../../primary/network/guard.js'
import { S3Bucket } from '../../primary/storage/s3/bucket.js'
import { bucketLocation } from '../../primary/storage/s3/location.js'
import { PartFiles } from '../../primary/storage/s3/part-files.js'
import { BucketBlobs, type BucketBlobsOptions } from '../../primary/storage/s3/store.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { type TestDatabase, testDatabase } from './postgres.js'

export interface BucketStore {
  readonly blobs: BucketBlobs
  readonly database: TestDatabase
  /** Another process on the same bucket and database. `isEmpty`: with an empty cache. */
  restart(isEmpty?: boolean): Promise<void>
  /** A second process beside this one, with an empty cache. The caller closes it. */
  another(): Promise<{ blobs: BucketBlobs; close(): Promise<void> }>
  close(): Promise<void>
}

export async function bucketStore(
  url: string,
  options: Partial<BucketBlobsOptions> & { cacheBytes?: number; cacheFolder?: string; mostParts?: number } = {},
): Promise<BucketStore> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-bucket-'))
  const database = await testDatabase()
  const location = bucketLocation(url)
  const open = async (name = 'cache'): Promise<{ blobs: BucketBlobs; cache: Cache }> => {
    const { mostParts = 10_000 } = options
    const bucket = await S3Bucket.open({ location, guard: guard(['127.0.0.1']), pauseMs: 1, mostParts })
    const cache = await Cache.open(options.cacheFolder ?? join(folder, name), {
      limit: options.cacheBytes ?? 1e9,
      source: 'primary',
      spare: () => Number.POSITIVE_INFINITY,
    })
    const files = new PartFiles(join(folder, `${name}-parts`))
    await files.start()
    return { cache, blobs: new BucketBlobs({ bucket, pool: database.pool, cache, files, ...options }) }
  }
  let opened = await open()
  const end = async ({ blobs, cache }: typeof opened): Promise<void> => {
    await blobs.close()
    await cache.close()
  }
  return {
    get blobs() {
      return opened.blobs
    },
    database,
    another: async () => {
      const other = await open('another')
      return { blobs: other.blobs, close: () => end(other) }
    },
    restart: async (isEmpty = false) => {
      await end(opened)
      if (isEmpty) await rm(join(folder, 'cache'), { recursive: true })
      opened = await open()
    },
    close: async () => {
      await end(opened)
      await database.close()
      await rm(folder, { recursive: true, force: true })
    },
  }
}
