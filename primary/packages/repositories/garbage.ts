/**
 * Deletes blobs that no record has referred to for the grace period: uploads that were refused, files that were replaced, files whose time
 * for being restored is over, and those of deleted repositories. Nobody restores old generations of an index set (protocol/format/index-set.ts).
 *
 * Blobs that a feature declares as kept stay, too. Uploads go on meanwhile. Whoever refers to a blob has either just written it, which makes
 * it new, or has seen a record that keeps it for at least another grace period. The grace period is longer than anything takes from there
 * to its commit.
 */

import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { GivingWay } from '../../../protocol/runtime/giving-way.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { isAmong } from '../../database/postgres/among.js'

export interface GarbageOptions {
  pool: Pick<pg.Pool, 'query'>
  declared: DeclaredState
  blobs: Pick<ContentStore, 'list' | 'delete' | 'expireUploads'>
  metadata: Pick<Metadata, 'repositories' | 'snapshots'>
  graceMs: number
  /** How long the bytes of removed files and deleted repositories are kept. */
  restoreMs: number
  /** Most blobs that are deleted in a second. */
  perSecond: number
  nowMs: () => number
  /** Whether a blob is needed although no record refers to it. */
  keeps: (digest: Digest) => boolean
  signal?: AbortSignal
  onProgress?: (collected: CollectedGarbage) => void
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
/** Deletions that run at the same time, since those of a bucket take long. */
const AT_ONCE = 8

export async function collectGarbage(options: GarbageOptions): Promise<CollectedGarbage> {
  const { blobs, nowMs, graceMs, keeps, signal, onProgress } = options
  const before = nowMs() - graceMs
  const collected = {
    examined: 0,
    deleted: 0,
    freedBytes: 0,
    storedBytes: 0,
    expiredUploads: await blobs.expireUploads(before),
  }
  const scopes = await scopesWithFiles(options)
  const removedSince = new Date(nowMs() - options.restoreMs).toISOString()
  const isKept = await options.declared.keeper(options.pool, options.metadata, { scopes, removedSince })
  const pace = new GivingWay(signal)
  let batch: Candidate[] = []
  const examine = async () => {
    signal?.throwIfAborted()
    const garbage = await unreferenced(options, scopes, batch, before)
    const beganMs = performance.now()
    for (let i = 0; i < garbage.length; i += AT_ONCE) {
      const some = garbage.slice(i, i + AT_ONCE)
      // A blob stays if it was written again since it was listed.
      const gone = await Promise.all(some.map(async (one) => ((await blobs.delete(one.digest, before)) ? [one] : [])))
      for (const { size } of gone.flat()) {
        collected.deleted++
        collected.freedBytes += size
        collected.storedBytes -= size
      }
      onProgress?.(collected)
      const aheadMs = beganMs + ((i + some.length) * 1000) / options.perSecond - performance.now()
      if (aheadMs > 0) await delay(aheadMs, undefined, { signal })
      else if (pace.isDue) await pace.pause()
    }
    batch = []
    onProgress?.(collected)
  }
  for await (const { digest, size, writtenAtMs } of blobs.list()) {
    collected.examined++
    collected.storedBytes += size
    if (writtenAtMs < before && !keeps(digest) && !isKept(digest)) batch.push({ digest, size })
    if (batch.length === BATCH) await examine()
    if (pace.isDue) await pace.pause()
  }
  await examine()
  return collected
}

/** Scopes of the repositories that exist or were deleted so recently that their files are kept, and the fleet's, for its advisories. */
async function scopesWithFiles({ pool, metadata, nowMs, restoreMs }: GarbageOptions): Promise<string[]> {
  const { rows } = await pool.query<{ scope: string }>(
    `select distinct value::json ->> 'scope' as scope from record join log on number = until
     where kind = 'repository' and record.scope = $1 and until is not null and at > $2`,
    [FLEET, new Date(nowMs() - restoreMs).toISOString()],
  )
  return [FLEET, ...metadata.repositories().map(({ scope }) => scope), ...rows.map(({ scope }) => scope)]
}

async function unreferenced(
  { pool, restoreMs, nowMs }: GarbageOptions,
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
