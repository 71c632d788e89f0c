/**
 * Finds the last versions that each guard stopped. Guards that decide on every request count their refusals. Those that decide on arrival
 * leave a review in the version's record, which names the validator.
 */
import type pg from 'pg'
import type { GuardRow } from '../../../protocol/api/shapes/protection.js'
import type { Format } from '../../../protocol/format.js'
import type { RefusalCount } from '../../../protocol/observe/refusal-tally.js'
import type { ReviewReason } from '../../../protocol/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import { hasReviews } from '../../../protocol/rules/review.js'
import { labelFor } from '../../packages/admission/quarantined-json.js'
import { newestUnderReview } from '../../packages/admission/review-list.js'
import type { Refusals } from '../../packages/repositories/refusals.js'
import { VALIDATOR as SIGNATURES } from '../signatures/package-review.js'

export interface StoppedParts {
  pool: Pick<pg.Pool, 'query'>
  formats: readonly Format[]
  refusals: Pick<Refusals, 'lately'>
}

type StoppedByGuard = GuardRow['stopped'][number] & Pick<GuardRow, 'guard'>

const REFUSES_AS: readonly [GuardRow['guard'], RefusalCount['rule']][] = [
  ['malware', 'malware'],
  ['vulnerabilities', 'vulnerable'],
  ['minimum_age', 'cooldown'],
  ['emergency_stop', 'freeze'],
  ['blocks', 'blocked'],
]
const SHOWN = 5
/** Refusals and reviews are read for all repositories and validators together, and then divided. */
const READ = 200

export async function withStopped(
  parts: StoppedParts,
  rows: readonly GuardRow[],
  repositories: readonly RepositoryRecord[],
): Promise<GuardRow[]> {
  const all = [...(await refusedRequests(parts, repositories)), ...(await reviewedVersions(parts, repositories))]
  return rows.map((row) => ({
    ...row,
    stopped: all.flatMap(({ guard, ...stopped }) => (guard === row.guard ? stopped : [])).slice(0, SHOWN),
  }))
}

async function refusedRequests(
  { refusals }: StoppedParts,
  repositories: readonly RepositoryRecord[],
): Promise<StoppedByGuard[]> {
  const keys = new Set(repositories.map(({ key }) => key))
  const stopped: StoppedByGuard[] = []
  for (const [guard, rule] of REFUSES_AS)
    for (const one of await refusals.lately({ rules: [rule], limit: READ }))
      if (keys.has(one.repository))
        stopped.push({ guard, repository: one.repository, what: labelOf(one), at: one.lastAt })
  return stopped
}

async function reviewedVersions(
  { pool, formats }: StoppedParts,
  repositories: readonly RepositoryRecord[],
): Promise<StoppedByGuard[]> {
  const byScope = new Map(repositories.filter(hasReviews).map((record) => [record.scope, record]))
  return (await newestUnderReview(pool, [...byScope.keys()], READ)).flatMap(({ scope, reviewed }) => {
    const record = byScope.get(scope)
    const format = formats.find(({ name }) => name === record?.format)
    if (!record || !format) return []
    const stopped = { repository: record.key, what: labelFor(format, reviewed), at: reviewed.review.since }
    return [...new Set(reviewed.review.reasons.map(guardOf))].map((guard) => ({ guard, ...stopped }))
  })
}

function guardOf({ validator }: ReviewReason): GuardRow['guard'] {
  if (validator === undefined) return 'quarantine'
  return validator === SIGNATURES ? 'signatures' : 'plugins'
}
