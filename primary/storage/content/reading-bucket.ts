/**
 * The content store of a further worker. It reads the bucket itself, through a cache in its own folder, so that the bytes need not pass
 * through Postgres. It leaves writes to the primary, and also files that are damaged or missing in the bucket, which only that can repair.
 */
import { join } from 'node:path'
import { errorFields } from '../../../protocol/process/observe/log.js'
import type { StorageSettings } from '../../../protocol/process/settings.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import { Cache } from '../../../protocol/stores/cache/cache.js'
import type { WorkerParts } from '../../jobs/workers/task.js'
import { guard } from '../../network/guard.js'
import { S3Bucket } from '../s3/bucket.js'
import { bucketLocation } from '../s3/location.js'
import { PartFiles } from '../s3/part-files.js'
import { BucketBlobs } from '../s3/store.js'
import { DISK, readPlace } from './place.js'

export interface ReadingBucketParts extends Pick<WorkerParts, 'pool' | 'warn'> {
  folder: string
  storage: Pick<StorageSettings, 'allow' | 'cacheBytes'>
  ofPrimary: Blobs
  life: Lifetime
}

/** Throws if the bucket does not answer, or refuses the credentials of this machine. */
export async function readingBucket({
  folder,
  storage,
  pool,
  ofPrimary,
  warn,
  life,
}: ReadingBucketParts): Promise<Blobs> {
  const { url = DISK } = (await readPlace(pool)) ?? {}
  if (url === DISK) return ofPrimary
  const onFault = (error: unknown): void => warn(errorFields(error), 'the cache of a further worker failed')
  const cache = await Cache.open(join(folder, 'cache'), { limit: storage.cacheBytes, source: 'primary', onFault })
  life.onClose(() => cache.close())
  const files = new PartFiles(join(folder, 'parts'))
  await files.start()
  const bucket = new BucketBlobs({
    bucket: await S3Bucket.open({ location: bucketLocation(url), guard: guard(storage.allow) }),
    pool,
    cache,
    files,
    onFault,
    repair: async (stored, scope, start, end, signal) =>
      collect((await ofPrimary.open(stored, scope)).read({ start, end }, signal), end - start),
  })
  life.onClose(() => bucket.close())
  await bucket.probe()
  return {
    open: (file, scope) => bucket.open(file, scope).catch(() => ofPrimary.open(file, scope)),
    has: (digest) => ofPrimary.has(digest),
    write: (body, options) => ofPrimary.write(body, options),
    begin: (id) => ofPrimary.begin(id),
    resume: (id) => ofPrimary.resume(id),
  }
}
