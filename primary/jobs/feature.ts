/** Long work in the background. Other features define their kinds of jobs while they are opened, and no job runs before all are open. */

import type pg from 'pg'
import { type Diagnosis, orOk, warning } from '../../protocol/process/doctor/examine.js'
import { feature, type ProcessParts } from '../feature.js'
import { jobEndpoints } from './jobs.endpoints.js'
import { Jobs } from './jobs.js'
import { planSchedules, UNPLANNED } from './rescued-schedules.js'

const JOBS = { is: 'lost', as: 'waiting jobs, and the logs of jobs and plugins' } as const

export const jobsFeature = feature({
  open: ({ pool, log, clock }: ProcessParts & { pool: pg.Pool }) => ({
    jobs: new Jobs({ pool, log, nowMs: clock.dateMs, clock }),
  }),
  start: ({ jobs, life }) => {
    jobs.start()
    life.onClose(() => jobs.close())
  },
  endpoints: [jobEndpoints],
  configuration: () => import('./configuration.js'),
  observe: ({ jobs }, metrics) =>
    metrics.gauge('cairn_jobs_failed', 'Kinds of jobs whose last run failed.', () => jobs.failing()),
  checks: ({ jobs }) => ({ jobs: () => checkJobs(jobs) }),
  state: {
    tables: {
      job: JOBS,
      job_log: JOBS,
      job_schedule: {
        is: 'carried',
        parcel: 'schedule',
        by: 'kind',
        reset: { next_at: UNPLANNED },
        afterRescue: planSchedules,
      },
    },
  },
})

async function checkJobs(jobs: Jobs): Promise<Diagnosis[]> {
  // The check of consistency reports the checks of stored files.
  const failed = (await jobs.lastRuns()).filter(
    ({ kind, state }) => state === 'failed' && !['scrub', 'storage-check'].includes(kind),
  )
  const problems = failed.map(({ id, kind, error }) =>
    warning(
      `The job ${kind} failed: ${error}`,
      `Remove the cause, and run \`cairn job retry ${id}\``,
      `/admin/jobs/${id}`,
    ),
  )
  return orOk(problems, 'No job has failed')
}
