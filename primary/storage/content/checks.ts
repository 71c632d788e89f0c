/** The doctor's checks of the place where a primary keeps its files. */

import { type Diagnosis, failedWith, failure, ok } from '../../../protocol/process/doctor/examine.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { damageSentence } from '../../../protocol/stores/packs/damage.js'
import type { JobRecord } from '../../jobs/job-table.js'
import type { Jobs } from '../../jobs/jobs.js'
import { guard } from '../../network/guard.js'
import type { PrimaryStorage } from '../open.js'
import { S3Bucket } from '../s3/bucket.js'
import { OWNER } from '../s3/keys.js'
import { bucketLocation } from '../s3/location.js'
import { CHECK_REMEDY, type StoreAlarm } from './alarm.js'
import { DISK, placeName, readPlace } from './place.js'
import { CHECK_JOBS, isFinding } from './store-check.js'

const REPAIR_BUCKET = 'Check the S3 service, the AWS_* credentials and CAIRN_STORAGE_ALLOW'
const NAMED_PACKS = 10
const RECENT_CHECKS = 100

/** `problem`: what `/ready` has found. */
export async function checkContent(storage: PrimaryStorage, problem: string | undefined): Promise<Diagnosis[]> {
  if (problem !== undefined) return [failure(problem, REPAIR_BUCKET)]
  const url = (await readPlace(storage.pool))?.url ?? DISK
  return [ok(url === DISK ? 'The files are on the disk' : `The bucket ${placeName(url)} answers`)]
}

/** The check of all files that has ended last. */
export async function lastCheck(jobs: Pick<Jobs, 'lastRuns'>): Promise<JobRecord | undefined> {
  return endedLast((await jobs.lastRuns()).filter(({ kind }) => CHECK_JOBS.includes(kind)))
}

/** Whether the last check that came to a result has found lost files. A check that failed for another reason says nothing about them. */
export async function hasFoundLosses(jobs: Pick<Jobs, 'list'>): Promise<boolean> {
  const checks = (await Promise.all(CHECK_JOBS.map((kind) => jobs.list({ kind, limit: RECENT_CHECKS })))).flat()
  const complete = checks.filter(({ state, error }) => state === 'done' || (state === 'failed' && isFinding(error)))
  return endedLast(complete)?.state === 'failed'
}

function endedLast(checks: readonly JobRecord[]): JobRecord | undefined {
  return checks.toSorted((a, b) => Date.parse(a.endedAt ?? '') - Date.parse(b.endedAt ?? '')).at(-1)
}

/** The damage that the primary has come across. */
export function knownDamage({ packs, lost }: StoreAlarm): Diagnosis[] {
  return [
    ...packs.slice(0, NAMED_PACKS).map(damageSentence),
    ...(packs.length > NAMED_PACKS ? [`${packs.length} packs are damaged or missing in all`] : []),
    ...(lost.size > 0 ? [`Stored files are damaged or missing: at least ${lost.size}`] : []),
  ].map((text) => failure(text, CHECK_REMEDY))
}

/** For a primary that does not run. */
export function checkUnopenedBucket(settings: PrimarySettings): Promise<Diagnosis[]> {
  return tryBucket(settings).catch(failedWith(REPAIR_BUCKET))
}

async function tryBucket({ storage: { place = DISK, allow } }: PrimarySettings): Promise<Diagnosis[]> {
  if (place === DISK) return []
  const bucket = await S3Bucket.open({ location: bucketLocation(place), guard: guard(allow), pauseMs: 20 })
  try {
    await bucket.text(OWNER)
    return [ok(`The bucket ${bucket.name} answers`)]
  } finally {
    bucket.close()
  }
}
