/**
 * After a validator was changed, disabled or removed, a job judges again the versions of upstreams that it had refused or quarantined.
 * It also judges the images that it had freed that way. Versions that were published here stay in quarantine until a person decides.
 */
import { EventEmitter, once } from 'node:events'
import type pg from 'pg'
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { hasReviews } from '../../../protocol/registry/rules/review.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type JobData, jobKind, type RunningJob } from '../../jobs/job.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { ReviewedVersion } from '../../packages/admission/decisions.js'
import { judgeAgain, objectsTo, wasFreedBy } from '../../packages/admission/new-verdict.js'
import { allUnderReview } from '../../packages/admission/review-list.js'

export interface JudgingParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories'>
  admission: Pick<Admission, 'contextOf'>
  jobs: Pick<Jobs, 'define' | 'add'>
}

const JOB = 'judge-again'
/** The administrator's request waits this long for the job, so that a few versions are usable when it returns. */
const WAIT_MS = 10_000
const MOST_LOGGED = 100

/** Defines the job, and returns the function that starts it for a plugin if there is anything to judge. */
export function judgingAgain(parts: JudgingParts): (plugin: string) => Promise<void> {
  const runs = new EventEmitter()
  parts.jobs.define(
    jobKind({
      name: JOB,
      summary: 'Judges again the versions of upstreams that a plugin has refused or quarantined',
      input: z.strictObject({ plugin: z.string().max(63) }),
      run: ({ plugin }, job) => judgeAll(parts, plugin, job).finally(() => runs.emit(`ended ${plugin}`)),
    }),
  )
  return async (plugin) => {
    if ((await objectedBy(parts, plugin).next()).done) return
    const ended = once(runs, `ended ${plugin}`, { signal: deadline(WAIT_MS) }).catch(() => undefined)
    await parts.jobs.add(JOB, { plugin }, `plugin:${plugin}`)
    await ended
  }
}

async function judgeAll(parts: JudgingParts, plugin: string, job: RunningJob): Promise<JobData> {
  const counts = { withheld: 0, freed: 0, failed: 0 }
  let isUnavailable = false
  let done = 0
  for await (const { repository, version } of objectedBy(parts, plugin)) {
    job.signal.throwIfAborted()
    try {
      counts[(await judgeAgain(parts.admission.contextOf(repository), version, plugin)) ? 'withheld' : 'freed']++
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      isUnavailable ||= error.kind === 'unavailable'
      if (counts.failed++ < MOST_LOGGED) job.log(`${labelOf(version)} in ${repository.key}: ${error.message}`)
    }
    job.progress({ done: ++done, unit: 'versions' })
  }
  if (isUnavailable)
    throw new RegistryError(
      'unavailable',
      `${counts.failed} of ${done} versions could not be judged, and stay withheld`,
    )
  return counts
}

async function* objectedBy(
  { pool, metadata }: JudgingParts,
  plugin: string,
): AsyncGenerator<{ repository: RepositoryRecord; version: ReviewedVersion }> {
  for (const repository of metadata.repositories().filter((one) => one.type === 'remote' && hasReviews(one)))
    for (const state of ['released', 'held', 'rejected'] as const)
      for await (const version of allUnderReview(pool, { scope: repository.scope, state }))
        if (objectsTo(version, plugin) || wasFreedBy(version, plugin)) yield { repository, version }
}
