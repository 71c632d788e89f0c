/** The place where a primary keeps its files, a disk or a bucket, the job that moves them to another, and the alarm for damage. */

import { join } from 'node:path'
import { errorFields } from '../../../protocol/process/observe/log.js'
import { type StoredBaseline, storeBaseline } from '../../database/log/baselines.js'
import { readiness } from '../../database/postgres/readiness.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { Jobs } from '../../jobs/jobs.js'
import { workerTask } from '../../jobs/workers/task.js'
import type { Workers } from '../../jobs/workers/workers.js'
import type { PrimaryStorage } from '../open.js'
import { RENEW_USE_MS } from '../s3/sole-use.js'
import { checkContent, checkUnopenedBucket, hasFoundLosses } from './checks.js'
import { LossFile } from './loss-file.js'
import { LostBlobs } from './lost-blobs.js'
import { moveJob } from './move-job.js'
import { DISK, readPlace } from './place.js'

const DAMAGED = 'Stored files are damaged or missing; `cairn doctor` says more'
const KEEP_LOSSES_MS = 5_000

/** The blobs of a baseline are too large for the way through Postgres. */
const baselineTask = workerTask<undefined, StoredBaseline>({
  name: 'baseline',
  staysWithPrimary: true,
  run: (_, { pool, blobs, signal }) => storeBaseline(pool, blobs, signal),
})

async function open(parts: ProcessParts & { storage: PrimaryStorage; jobs: Jobs; workers: Workers }) {
  const { settings, storage, jobs, declared, log, life } = parts
  const { pool, state: metadata, pieceRequests } = storage
  const { blobs, places, alarm } = storage.content
  jobs.define(moveJob(storage, declared))
  const lost = new LostBlobs({ pool, metadata, blobs, pieceRequests, onDamage: (damage) => places.noteDamage(damage) })
  blobs.handleLosses({
    recover: (stored, scope) => lost.recover(stored, scope),
    onWritten: (digest) => alarm.forget(digest),
  })
  const place = async (): Promise<string> => (await readPlace(pool))?.url ?? DISK
  life.regularly(async () => places.renewUse(await place()), RENEW_USE_MS, 'the use of the bucket was not noted in it')
  const file = new LossFile(join(settings.data, 'lost-blobs'))
  await lost.recall(await file.read())
  life.onClose(() => file.write(alarm.lost).catch(() => undefined))
  life.regularly(() => file.write(alarm.lost), KEEP_LOSSES_MS, 'the list of lost files was not saved')
  if ((await place()) === DISK)
    await lost.sample().catch((error: unknown) => log.warn(errorFields(error), 'the stored files were not sampled'))
  return {
    contentProblem: readiness(() => blobs.probe(), 'The bucket with the files does not answer'),
    storeBaseline: () => parts.workers.run(baselineTask, undefined, { signal: life.ending, answers: {} }),
  }
}

export const contentFeature = feature({
  open,
  tasks: [baselineTask],
  start: async ({ storage, jobs }) => {
    storage.content.alarm.hasFailedCheck = await hasFoundLosses(jobs)
  },
  observe: ({ storage, contentProblem }, metrics) => {
    metrics.gauge('cairn_content_store_up', 'Whether the place with the files answers (1), or not (0).', async () =>
      Number((await contentProblem()) === undefined),
    )
    metrics.gauge(
      'cairn_content_store_damaged',
      'Whether stored files are known to be damaged or missing (1), or not (0).',
      () => Number(storage.content.alarm.isRaised),
    )
  },
  checks: ({ storage, contentProblem }) => ({ bucket: async () => checkContent(storage, await contentProblem()) }),
  checksWhenStopped: (settings) => ({ bucket: () => checkUnopenedBucket(settings) }),
  impairment: async ({ storage, contentProblem }) => {
    const problem = await contentProblem()
    if (problem) return `${problem}. Publishing fails until it works again; files in the cache are served`
    return storage.content.alarm.isRaised ? DAMAGED : undefined
  },
  state: {
    tables: {
      content_place: {
        is: 'lost',
        as: 'the settings of the primary, and the place that its files were moved to',
        isPlace: true,
      },
      bucket_blob: { is: 'rebuilt', isPlace: true },
      bucket_upload: { is: 'rebuilt', isPlace: true },
    },
  },
})
