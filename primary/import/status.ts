/** The state of an import, as REST shows it. */
import type { z } from 'zod'
import type { ImportProgress, ImportStatus, importSummary } from '../../protocol/rest/shapes/imports.js'
import type { JobRecord } from '../jobs/job-table.js'
import { countUnderReview } from '../packages/admission/review-list.js'
import type { ImportRecord } from './import-table.js'
import { PLAN_JOB, planInput } from './job-inputs.js'
import type { ItemState, Journal } from './journal.js'
import type { ImportParts } from './parts.js'
import { parsePlan } from './plan.reader.js'
import { skippedValidators } from './validators.js'

export type ImportSummary = z.output<typeof importSummary>

export async function summaryOf(
  parts: ImportParts,
  record: ImportRecord,
  job: JobRecord | undefined,
  progress: ImportProgress | undefined,
): Promise<ImportSummary> {
  const { name, draft, plan, began, rounds } = record
  const text = draft ?? plan
  const inForce = plan ?? draft
  return {
    name,
    address:
      planInput.safeParse(job?.input).data?.source.address ?? (text ? (await parsePlan(text)).source.address : ''),
    state: stateOf(record, job),
    error: job?.error ?? null,
    job: job?.id ?? null,
    began_at: began?.at ?? null,
    next_round_at: job && isScheduled(job) ? job.dueAt : null,
    progress: progress ?? null,
    rounds,
    skipped_validators: inForce === undefined ? [] : skippedValidators(parts, await parsePlan(inForce)),
  }
}

/** Whether the job is an automatically scheduled round that has not begun. */
function isScheduled({ state, startedAt, dueAt, createdAt }: JobRecord): boolean {
  return state === 'waiting' && startedAt === undefined && dueAt > createdAt
}

export function isBusy(job: JobRecord | undefined): boolean {
  return job?.state === 'running' || (job?.state === 'waiting' && !isScheduled(job))
}

function stateOf({ draft, rounds }: ImportRecord, job: JobRecord | undefined): ImportSummary['state'] {
  if (isBusy(job)) return job?.kind === PLAN_JOB ? 'planning' : 'copying'
  if (job?.state === 'failed') return 'failed'
  if (draft !== undefined) return 'planned'
  if (job?.state === 'cancelled' || rounds.length === 0) return 'stopped'
  return rounds[0]?.is_last && !rounds[0].differences ? 'finished' : 'copied'
}

/** Why more may differ from the source than the report says. null: the newest round has ended. */
export function whyIncomplete({ round, rounds }: ImportRecord, job: JobRecord | undefined): string | null {
  const newest = job && isScheduled(job) ? round - 1 : round
  if (rounds[0]?.round === newest) return null
  if (round === 0) return 'The plan has not been applied, so nothing was copied or compared'
  return `Round ${newest} has not run to its end, so more may differ${job?.error ? `: ${job.error}` : ''}`
}

export async function repositoryStatus(
  { metadata, pool }: ImportParts,
  journal: Journal,
  differences: number,
): Promise<ImportStatus['repositories'][number]> {
  const counts = await journal.counts()
  const sum = (what: 'files' | 'bytes', ...states: ItemState[]) =>
    counts.reduce((total, one) => total + (states.includes(one.state) ? one[what] : 0), 0)
  return {
    from: journal.head.source,
    key: metadata.scope(journal.head.scope)?.key ?? '',
    copied: { files: sum('files', 'done', 'diverged'), bytes: sum('bytes', 'done', 'diverged') },
    waiting: sum('files', 'pending', 'early'),
    failed: sum('files', 'failed', 'refused'),
    quarantined: await countUnderReview(pool, { scope: journal.head.scope, state: 'held' }),
    problem: journal.head.problem,
    differences,
  }
}
