/**
 * Deletes blobs that no record has referred to for the grace period: uploads that were refused, files that were replaced, files whose time
 * for being restored is over, and those of deleted repositories. Nobody restores old generations of an index set (protocol/format/index-set.ts).
 *
 * Blobs that a feature declares as kept stay, too. Uploads go on meanwhile. Whoever refers to a blob has either just written it, which makes
 * it new, or has seen a record that keeps it for at least another grace period. The grace period is longer than anything takes from there
 * to its commit.
 *
 * A worker looks for garbage, and proposes it. The primary, which alone writes the store, checks the records again and deletes.
 */

import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { GivingWay } from '../../../protocol/runtime/giving-way.js'
import type { ContentStore, ListedBlob } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { isAmong } from '../../database/postgres/among.js'
import type { Remote } from '../../jobs/workers/channel.js'

export interface GarbageTimes {
  graceMs: number
  /** How long the bytes of removed files and deleted repositories are kept. */
  restoreMs: number
}

interface GarbageRecords extends GarbageTimes {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'snapshots'>
  nowMs: () => number
}

export interface GarbageOptions extends GarbageRecords {
  declared: DeclaredState
  owner: Remote<StoreOwner>
  /** Most blobs that are deleted in a second. */
  perSecond: number
  signal?: AbortSignal
  onProgress?: (collected: CollectedGarbage) => void
}

export interface StoreOwnerParts extends GarbageRecords {
  blobs: Pick<ContentStore, 'list' | 'delete' | 'expireUploads'>
  /** Whether a blob is needed although no record refers to it. */
  keeps: (digest: Digest) => boolean
}

/** What the primary does for one collection. */
export interface StoreOwner {
  expireUploads(): Promise<number>
  /** The next blobs of the store; none at its end. */
  nextBlobs(): Promise<ListedBlob[]>
  /** Returns the blobs that it has deleted. */
  deleteUnused(proposed: readonly Candidate[]): Promise<Candidate[]>
}

export interface CollectedGarbage {
  examined: number
  deleted: number
  /** Bytes that the store really has back. */
  freedBytes: number
  /** Bytes that are left in the store. */
  storedBytes: number
  /** Uploads that were begun and never ended. */
  expiredUploads: number
}

interface Candidate {
  digest: Digest
  size: number
}

const BATCH = 500
/** Requests wait while the primary lists a page, or reads a proposal. */
const [PAGE, MOST_PROPOSED] = [250, 64]
/** Deletions that run at the same time, since those of a bucket take long. */
const AT_ONCE = 8

export async function collectGarbage(options: GarbageOptions): Promise<CollectedGarbage> {
  const { owner, nowMs, graceMs, perSecond, signal, onProgress } = options
  const before = nowMs() - graceMs
  const collected = {
    examined: 0,
    deleted: 0,
    freedBytes: 0,
    storedBytes: 0,
    expiredUploads: await owner.expireUploads(),
  }
  const scopes = await scopesWithFiles(options)
  const removedSince = new Date(nowMs() - options.restoreMs).toISOString()
  const isKept = await options.declared.keeper(options.pool, options.metadata, { scopes, removedSince })
  const pace = new GivingWay(signal)
  const proposedAtOnce = Math.min(MOST_PROPOSED, Math.max(AT_ONCE, Math.floor(perSecond / 8)))
  const batch: Candidate[] = []
  const examine = async () => {
    const garbage = await unreferenced(options, scopes, batch.splice(0), before)
    const beganMs = performance.now()
    for (let i = 0; i < garbage.length; i += proposedAtOnce) {
      signal?.throwIfAborted()
      const some = garbage.slice(i, i + proposedAtOnce)
      for (const { size } of await owner.deleteUnused(some)) {
        collected.deleted++
        collected.freedBytes += size
        collected.storedBytes -= size
      }
      onProgress?.(collected)
      const aheadMs = beganMs + ((i + some.length) * 1000) / perSecond - performance.now()
      if (aheadMs > 0) await delay(aheadMs, undefined, { signal })
      else if (pace.isDue) await pace.pause()
    }
    onProgress?.(collected)
  }
  for (let page = await owner.nextBlobs(); page.length > 0; page = await owner.nextBlobs()) {
    for (const { digest, size, writtenAtMs } of page) {
      collected.examined++
      collected.storedBytes += size
      if (writtenAtMs < before && !isKept(digest)) batch.push({ digest, size })
    }
    if (batch.length >= BATCH) await examine()
    if (pace.isDue) await pace.pause()
    signal?.throwIfAborted()
  }
  await examine()
  return collected
}

/** Gives a collection the primary's side of it, and ends the listing afterwards. */
export async function asStoreOwner<T>(parts: StoreOwnerParts, collect: (owner: StoreOwner) => Promise<T>): Promise<T> {
  const { blobs, keeps } = parts
  const before = parts.nowMs() - parts.graceMs
  const scopes = await scopesWithFiles(parts)
  const listing = blobs.list()[Symbol.asyncIterator]()
  const nextBlobs = async (): Promise<ListedBlob[]> => {
    const page: ListedBlob[] = []
    for (let next = await listing.next(); !next.done; next = await listing.next())
      if (page.push(next.value) === PAGE) break
    return page
  }
  const deleteUnused = async (proposed: readonly Candidate[]): Promise<Candidate[]> => {
    const garbage = (await unreferenced(parts, scopes, proposed, before)).filter(({ digest }) => !keeps(digest))
    const deleted: Candidate[] = []
    for (let i = 0; i < garbage.length; i += AT_ONCE) {
      // A blob stays if it was written again since it was listed.
      const deleting = garbage
        .slice(i, i + AT_ONCE)
        .map(async (one) => ((await blobs.delete(one.digest, before)) ? [one] : []))
      deleted.push(...(await Promise.all(deleting)).flat())
    }
    return deleted
  }
  try {
    return await collect({ expireUploads: () => blobs.expireUploads(before), nextBlobs, deleteUnused })
  } finally {
    await listing.return?.()
  }
}

/** Scopes of the repositories that exist or were deleted so recently that their files are kept, and the fleet's, for its advisories. */
async function scopesWithFiles({ pool, metadata, nowMs, restoreMs }: GarbageRecords): Promise<string[]> {
  const { rows } = await pool.query<{ scope: string }>(
    `select distinct value::json ->> 'scope' as scope from record join log on number = until
     where kind = 'repository' and record.scope = $1 and until is not null and at > $2`,
    [FLEET, new Date(nowMs() - restoreMs).toISOString()],
  )
  return [FLEET, ...metadata.repositories().map(({ scope }) => scope), ...rows.map(({ scope }) => scope)]
}

async function unreferenced(
  { pool, restoreMs, nowMs }: GarbageRecords,
  scopes: readonly string[],
  candidates: readonly Candidate[],
  before: number,
): Promise<Candidate[]> {
  if (candidates.length === 0) return []
  const unused = new Date(before).toISOString()
  const { rows } = await pool.query<{ digest: Digest }>({
    name: 'unreferenced',
    // The limits never cut anything off. They make the planner look each digest up in an index instead of joining with whole tables.
    text: `select d as digest from unnest($1::text[]) as t(d) where (
             select true from record where kind = 'file' and digest = t.d and until is null and ${isAmong('scope', '$4')}
               and (value::json ->> 'removedAt' is null or value::json ->> 'removedAt' >
                 case when value::json ->> 'package' like '%/' then $3 else $2 end) limit 1) is null
             and (select true from record
               where kind = 'listing' and listing_digest = t.d and until is null and ${isAmong('scope', '$4')} limit 1) is null
             and (select true from record join log on number = until
               where coalesce(digest, listing_digest) = t.d and until is not null and at > $3::timestamptz limit 1) is null`,
    values: [
      candidates.map(({ digest }) => digest),
      new Date(nowMs() - restoreMs).toISOString(),
      unused,
      [...new Set(scopes)],
    ],
  })
  const garbage = new Set(rows.map(({ digest }) => digest))
  return candidates.filter(({ digest }) => garbage.has(digest))
}
