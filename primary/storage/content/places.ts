/**
 * The places where a primary can keep the files of packages: its disk, and buckets. Each is opened at most once. All buckets share a cache on
 * the disk, and the space for parts that are being uploaded.
 */

import { join } from 'node:path'
import type pg from 'pg'
import { reasonOf } from '../../../protocol/process/doctor/examine.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { Tracing } from '../../../protocol/process/observe/tracing.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { Sync } from '../../../protocol/stores/blobs/descriptor.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import { Cache } from '../../../protocol/stores/cache/cache.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import type { BlobDamage, Repair } from '../../../protocol/stores/disk/healing.js'
import { damageSentence } from '../../../protocol/stores/packs/damage.js'
import { guard } from '../../network/guard.js'
import { S3Bucket } from '../s3/bucket.js'
import { bucketLocation } from '../s3/location.js'
import { PartFiles } from '../s3/part-files.js'
import { SoleUse } from '../s3/sole-use.js'
import { BucketBlobs } from '../s3/store.js'
import { CHECK_REMEDY, StoreAlarm } from './alarm.js'
import { DISK } from './place.js'

export interface ContentPlacesParts {
  /** Id of the registry, that is, of the primary with its nodes. */
  fleet: string
  pool: Pick<pg.Pool, 'query'>
  repair: Repair
  log: Logger
  tracing?: Tracing | undefined
  /** Makes files on the disk durable. */
  sync?: Sync
}

/** How long a reader waits until a node has sent an intact copy of damaged bytes. */
export const REPAIR_MS = 2_000

export class ContentPlaces {
  readonly disk: DiskBlobs
  readonly alarm: StoreAlarm
  readonly #settings: Pick<PrimarySettings, 'data' | 'storage' | 'reverifySeconds'>
  readonly #parts: ContentPlacesParts
  readonly #buckets = new Map<string, Promise<BucketBlobs>>()
  readonly #uses = new Map<string, SoleUse>()
  #shared: Promise<{ cache: Cache; files: PartFiles }> | undefined

  constructor(settings: Pick<PrimarySettings, 'data' | 'storage' | 'reverifySeconds'>, parts: ContentPlacesParts) {
    this.#settings = settings
    this.#parts = parts
    this.disk = new DiskBlobs(join(settings.data, 'store'), {
      source: 'primary',
      repair: parts.repair,
      ...(parts.sync && { sync: parts.sync }),
      repairTimeoutMs: REPAIR_MS,
      reverifyMs: settings.reverifySeconds * 1000,
      onDamage: (damage) => this.noteDamage(damage),
      onFault: (error) => parts.log.error(errorFields(error), 'the upkeep of the packs of small files failed'),
    })
    this.alarm = new StoreAlarm(this.disk)
  }

  async start(): Promise<void> {
    await this.disk.start()
    for (const damage of this.disk.damagedPacks)
      this.#parts.log.error({ alarm: true, ...damage }, `${damageSentence(damage)}. ${CHECK_REMEDY}`)
  }

  noteDamage(damage: BlobDamage): void {
    const isNew = !damage.healed && !this.alarm.lost.has(damage.digest)
    this.#parts.log.error({ damage, ...(isNew && { alarm: true }) }, 'a stored blob is damaged or missing')
    this.alarm.note(damage)
  }

  async close(): Promise<void> {
    for (const bucket of this.#buckets.values())
      await bucket.then(
        (opened) => opened.close(),
        () => undefined,
      )
    await (await this.#shared)?.cache.close()
    await this.disk.close()
  }

  /** Throws `invalid` for a place that does not exist or is not allowed. */
  async open(url: string): Promise<ContentStore> {
    return url === DISK ? this.disk : this.#bucket(url)
  }

  /** Opens a bucket, and notes in it that it belongs to this registry. Throws `conflict` if it belongs to another one. */
  async claim(url: string): Promise<BucketBlobs> {
    const bucket = await this.#bucket(url)
    await bucket.claim(this.#parts.fleet)
    await this.renewUse(url)
    return bucket
  }

  /** Tells other primaries of this registry that an open bucket is in use. */
  async renewUse(url: string): Promise<void> {
    const obstacle = await this.#uses.get(url)?.renew().catch(reasonOf)
    if (obstacle !== undefined) this.#parts.log.warn({ obstacle }, 'garbage is not collected in the bucket')
  }

  #bucket(url: string): Promise<BucketBlobs> {
    const known = this.#buckets.get(url)
    if (known) return known
    const opening = this.#openBucket(url)
    this.#buckets.set(url, opening)
    opening.catch(() => this.#buckets.delete(url))
    return opening
  }

  async #openBucket(url: string): Promise<BucketBlobs> {
    const { fleet, pool, repair, log, tracing } = this.#parts
    const bucket = await S3Bucket.open({
      location: bucketLocation(url),
      guard: guard(this.#settings.storage.allow),
      tracing,
    })
    const use = new SoleUse({ bucket, pool, fleet, nowMs: Date.now })
    this.#uses.set(url, use)
    this.#shared ??= this.#openShared()
    return new BucketBlobs({
      ...(await this.#shared),
      bucket,
      pool,
      repair,
      repairTimeoutMs: REPAIR_MS,
      redirects: this.#settings.storage.redirects,
      beforeDeleting: () => use.demand(),
      onDamage: (damage) => this.noteDamage(damage),
      onFault: (error) => log.warn(errorFields(error), 'the cache for files of the bucket failed'),
    })
  }

  async #openShared(): Promise<{ cache: Cache; files: PartFiles }> {
    const { data, storage, reverifySeconds } = this.#settings
    const cache = await Cache.open(join(data, 'cache'), {
      limit: storage.cacheBytes,
      source: 'primary',
      reverifyMs: reverifySeconds * 1000,
      onDamage: (damage) => this.#parts.log.error({ damage }, 'a stored blob is damaged'),
      onPackDamage: (damage) => this.#parts.log.warn({ ...damage }, 'a pack in the cache for the bucket is damaged'),
      onFault: (error) => this.#parts.log.warn(errorFields(error), 'the cache for files of the bucket failed'),
    })
    const files = new PartFiles(join(data, 'parts'))
    await files.start()
    return { cache, files }
  }
}
