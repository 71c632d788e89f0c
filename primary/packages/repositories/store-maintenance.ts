/**
 * Background care of the content store, as jobs: blobs that nothing refers to are deleted, and all bytes are read again from time to time
 * to find damage.
 */

import { z } from 'zod'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { type JobData, type JobKind, jobKind } from '../../jobs/job.js'
import type { Jobs } from '../../jobs/jobs.js'
import { jobTask, runForJob } from '../../jobs/workers/job-task.js'
import type { Workers } from '../../jobs/workers/workers.js'
import { checkStore } from '../../storage/content/store-check.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { asStoreOwner, type CollectedGarbage, collectGarbage, type GarbageTimes, type StoreOwner } from './garbage.js'

const HOUR_S = 3600
const DAY_S = 24 * HOUR_S
const DAY_MS = DAY_S * 1000
/** Longer than any upload takes between its bytes and its commit. */
const GRACE_MS = DAY_MS
const FIRST_SCRUB_S = 600

export interface StoreMaintenanceParts {
  storage: Pick<PrimaryStorage, 'pool' | 'ledger' | 'state' | 'pieceRequests'> & {
    blobs: ContentStore
    content: Pick<PrimaryStorage['content'], 'alarm'>
  }
  /** Whether a blob is wanted although no record refers to it. */
  keeps: (digest: Digest) => boolean
  declared: DeclaredState
  nowMs?: () => number
  jobs: Jobs
  workers: Pick<Workers, 'run'>
}

export interface StoreMaintenance {
  /** Bytes that were read to find damage since the start. */
  readonly scrubbedBytes: number
}

export function maintainStore(settings: PrimarySettings, parts: StoreMaintenanceParts): StoreMaintenance {
  const counted = { scrubbedBytes: 0 }
  parts.jobs.define(garbageJob(settings, parts))
  if (settings.scrubRate > 0) {
    const onBytes = (bytes: number) => {
      counted.scrubbedBytes += bytes
    }
    parts.jobs.define(scrubJob(settings, parts, onBytes))
  }
  return counted
}

/** How long after its removal a file can be restored. Its bytes stay for another grace period, so a late restore loses nothing. */
export function restorableMs(restoreDays: number): number {
  return Math.max(restoreDays * DAY_MS, GRACE_MS)
}

function garbageJob(
  { restoreDays, garbageRate }: PrimarySettings,
  { storage: { pool, blobs, ledger, state }, workers, keeps, nowMs = Date.now }: StoreMaintenanceParts,
): JobKind {
  return jobKind({
    name: 'garbage',
    summary: 'Deletes files that nothing refers to, and frees their space',
    input: z.strictObject({}),
    schedule: { everySeconds: HOUR_S },
    deletesByAge: true,
    run: async (_, job) => {
      // A database that lost its last changes refers to more files once it has the changes back.
      if (ledger.isBehind)
        throw new RegistryError('unavailable', 'The database lacks changes; nothing is deleted until they are back')
      const times = { graceMs: GRACE_MS, restoreMs: restorableMs(restoreDays) + GRACE_MS }
      const input = { ...times, perSecond: garbageRate }
      return asStoreOwner({ ...times, pool, blobs, metadata: state, keeps, nowMs }, (answers) =>
        runForJob(workers, garbageTask, { input, job, answers }),
      )
    },
  })
}

export const garbageTask = jobTask<GarbageTimes & { perSecond: number }, JobData, StoreOwner>({
  name: 'garbage',
  run: async (input, job, context) => {
    const total = typeof job.previous?.examined === 'number' ? job.previous.examined : undefined
    // An interrupted collection begins anew, and what it had deleted counts.
    const { deleted = 0, freedBytes = 0, expiredUploads = 0 } = (job.position ?? {}) as Partial<CollectedGarbage>
    const withEarlier = (collected: CollectedGarbage) => ({
      ...collected,
      deleted: collected.deleted + deleted,
      freedBytes: collected.freedBytes + freedBytes,
      expiredUploads: collected.expiredUploads + expiredUploads,
    })
    const onProgress = (now: CollectedGarbage): void =>
      job.progress(
        { done: now.examined, total: total && Math.max(total, now.examined), unit: 'files' },
        withEarlier(now),
      )
    return withEarlier(await collectGarbage({ ...context, ...input, owner: context.primary, onProgress }))
  },
})

function scrubJob(
  { scrubRate }: PrimarySettings,
  { storage: { pool, blobs, state, pieceRequests, content }, declared }: StoreMaintenanceParts,
  onBytes: (bytes: number) => void,
): JobKind {
  const parts = { pool, declared, metadata: state, blobs, pieceRequests, alarm: content.alarm }
  return jobKind({
    name: 'scrub',
    summary: 'Reads all files again to find damage, and repairs it',
    input: z.strictObject({}),
    schedule: { everySeconds: DAY_S, firstSeconds: FIRST_SCRUB_S },
    run: (_, job) => checkStore({ ...parts, bytesPerSecond: scrubRate, onBytes }, job),
  })
}
