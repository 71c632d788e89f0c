/**
 * Finds the last versions that each guard stopped. Refused downloads, publishes and promotions are counted. A version that was quarantined,
 * or refused on its way from an upstream, has a review in its record, which names the validator.
 */
import type pg from 'pg'
import type { ReviewReason } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { RefusalCount } from '../../../protocol/registry/rules/refusal-tally.js'
import { hasReviews } from '../../../protocol/registry/rules/review.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import { labelFor } from '../../packages/admission/quarantined-json.js'
import { newestUnderReview } from '../../packages/admission/review-list.js'
import type { Refusals } from '../../packages/repositories/refusals.js'
import { VALIDATOR as SIGNATURES } from '../signatures/package-review.js'

export interface StoppedParts {
  pool: Pick<pg.Pool, 'query'>
  formats: readonly Format[]
  refusals: Pick<Refusals, 'lately'>
}

type StoppedList = GuardRow['stopped']
type StoppedByGuard = StoppedList[number] & Pick<GuardRow, 'guard'>

const REFUSES_AS: Partial<Record<GuardRow['guard'], RefusalCount['rule']>> = {
  malware: 'malware',
  vulnerabilities: 'vulnerable',
  minimum_age: 'cooldown',
  emergency_stop: 'freeze',
  blocks: 'blocked',
  reserved_names: 'reserved',
  signatures: 'unsigned',
  plugins: 'plugin',
}
const SHOWN = 5
/** Reviews are read for all validators together, and then divided. */
const REVIEWS_READ = 200

export async function withStopped(
  parts: StoppedParts,
  rows: readonly GuardRow[],
  repositories: readonly RepositoryRecord[],
): Promise<GuardRow[]> {
  const reviewed = await reviewedVersions(parts, repositories)
  const completed: GuardRow[] = []
  for (const row of rows) {
    const rule = REFUSES_AS[row.guard]
    const all = [
      ...(rule ? await refusedBy(parts.refusals, rule, repositories) : []),
      ...reviewed.flatMap(({ guard, ...stopped }) => (guard === row.guard ? stopped : [])),
    ]
    completed.push({ ...row, stopped: all.sort((a, b) => Date.parse(b.at) - Date.parse(a.at)).slice(0, SHOWN) })
  }
  return completed
}

export async function refusedBy(
  refusals: StoppedParts['refusals'],
  rule: RefusalCount['rule'],
  repositories: readonly RepositoryRecord[],
): Promise<StoppedList> {
  const refused = await refusals.lately({ rules: [rule], scopes: repositories.map(({ scope }) => scope), limit: SHOWN })
  return refused.map((one) => ({
    repository: one.repository,
    what: rule === 'stage' ? `the release ${one.package}` : labelOf(one),
    at: one.lastAt,
  }))
}

async function reviewedVersions(
  { pool, formats }: StoppedParts,
  repositories: readonly RepositoryRecord[],
): Promise<StoppedByGuard[]> {
  const byScope = new Map(repositories.filter(hasReviews).map((record) => [record.scope, record]))
  return (await newestUnderReview(pool, [...byScope.keys()], REVIEWS_READ)).flatMap(({ scope, reviewed }) => {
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
