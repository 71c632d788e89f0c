/**
 * Runs the maintenance that formats define for their local repositories, such as removing old snapshots. A failure in one
 * does not stop the others.
 */

import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type JobData, type JobKind, jobKind, type RunningJob } from '../../jobs/job.js'
import { jobTask, runForJob } from '../../jobs/workers/job-task.js'
import { type LedgerAsks, ledgerAnswers, ledgerOf } from '../../jobs/workers/ledger-calls.js'
import type { Workers } from '../../jobs/workers/workers.js'
import { lastFileTimes, type VersionFilesParts } from './version-files.js'

export interface UpkeepOptions {
  metadata: Pick<Metadata, 'repositories'>
  formats: readonly Format[]
  open: (record: RepositoryRecord) => Repository
  /** Tells when files were added. Default: a version is as old as its first file. */
  dates?: VersionFilesParts
  onError: (error: unknown, record: RepositoryRecord) => void
}

/** Author of the changes in the log. */
const BY: Principal = { name: 'upkeep', user: undefined, token: undefined }

interface UpkeepJobParts {
  workers: Pick<Workers, 'run'>
  ledger: Ledger
  restoreMs: number
}

export const upkeepTask = jobTask<{ restoreMs: number }, JobData, LedgerAsks>({
  name: 'upkeep',
  run: ({ restoreMs }, job, { pool, metadata, formats, open, primary, warn }) => {
    const writing = { ledger: ledgerOf(primary), restoreMs }
    const onError = (error: unknown, { key }: RepositoryRecord): void =>
      warn({ repository: key, ...errorFields(error) }, 'a repository was not looked after')
    return upkeep(
      { metadata, formats, open: (record) => open(record, writing), dates: { pool, metadata }, onError },
      job,
    )
  },
})

export function upkeepJob({ workers, ledger, restoreMs }: UpkeepJobParts): JobKind {
  return jobKind({
    name: 'upkeep',
    summary: 'Removes what the settings of repositories give up, such as old snapshots and layers of abandoned pushes',
    input: z.strictObject({}),
    schedule: { everySeconds: 3600 },
    deletesByAge: true,
    run: (_, job) => runForJob(workers, upkeepTask, { input: { restoreMs }, job, answers: ledgerAnswers(ledger) }),
  })
}

export async function upkeep(
  { metadata, formats, open, dates, onError }: UpkeepOptions,
  job?: Pick<RunningJob, 'signal' | 'progress' | 'log'>,
): Promise<JobData> {
  const records = metadata.repositories()
  let failed = 0
  for (const [done, record] of records.entries()) {
    job?.signal.throwIfAborted()
    job?.progress({ done, total: records.length, unit: 'repositories' })
    const format = formats.find(({ name }) => name === record.format)
    if (record.type !== 'local' || record.snapshot || !format?.upkeep) continue
    try {
      const holder = { repository: record, format }
      await format.upkeep(open(record), BY, dates && ((versions) => lastFileTimes(dates, holder, versions)))
    } catch (error) {
      failed++
      job?.log(`${record.key} failed: ${error instanceof RegistryError ? error.message : 'an unexpected error'}`)
      onError(error, record)
    }
  }
  return { repositories: records.length, failed }
}
