/** Finds the versions of a repository that have a review, by an index that contains no others. */
import type pg from 'pg'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Tables } from '../../../protocol/contract/records/rows.js'
import { unmarked } from '../../../protocol/stores/metadata/review-mark.js'
import { isUnderReview, type ReviewedVersion } from './decisions.js'

export interface ReviewQuery {
  scope: string
  /** `released`: versions of upstreams whose approval is recorded. */
  state: 'held' | 'rejected' | 'released'
}

/** The same expressions as in the index `record_review`. */
const REVIEWED = `kind = 'version' and until is null and value like '%"review":{"state":%' and value not like '%"removedAt":%'`
const STATE = `substring(value from '"review":\\{"state":"([a-z]+)"')`
const IN_STATE = `${REVIEWED} and scope = $1 and ${STATE} = $2`

/** In the order of name and version. */
export async function listUnderReview(
  pool: Pick<pg.Pool, 'query'>,
  { scope, state }: ReviewQuery,
  { after, limit }: { after?: VersionKey | undefined; limit: number },
): Promise<ReviewedVersion[]> {
  const { rows } = await pool.query<{ value: string }>(
    `select value from record where ${IN_STATE} and (name, sub) > ($3, $4) order by name, sub limit $5`,
    [scope, state, after?.package ?? '', after?.version ?? '', limit],
  )
  return rows
    .map(({ value }) => unmarked(JSON.parse(value) as Tables['version']))
    .filter((one): one is ReviewedVersion => one.review?.state === state)
}

const PAGE = 1000

/** All of them, read page by page. */
export async function* allUnderReview(
  pool: Pick<pg.Pool, 'query'>,
  which: ReviewQuery,
): AsyncGenerator<ReviewedVersion> {
  for (let after: VersionKey | undefined; ;) {
    const page = await listUnderReview(pool, which, { after, limit: PAGE })
    yield* page
    if (page.length < PAGE) return
    after = page.at(-1)
  }
}

export async function countUnderReview(pool: Pick<pg.Pool, 'query'>, { scope, state }: ReviewQuery): Promise<number> {
  const { rows } = await pool.query<{ count: string }>(`select count(*) from record where ${IN_STATE}`, [scope, state])
  return Number(rows[0]?.count ?? 0)
}

/** Counts the quarantined versions of each scope. A scope without any is left out. */
export async function countQuarantined(
  pool: Pick<pg.Pool, 'query'>,
  scopes: readonly string[],
): Promise<Map<string, number>> {
  if (scopes.length === 0) return new Map()
  const { rows } = await pool.query<{ scope: string; count: string }>(
    `select scope, count(*) from record where ${REVIEWED} and scope = any($1) and ${STATE} = 'held' group by scope`,
    [scopes],
  )
  return new Map(rows.map(({ scope, count }) => [scope, Number(count)]))
}

/** The quarantined and rejected versions of some repositories, the most recently changed one first. */
export async function newestUnderReview(
  pool: Pick<pg.Pool, 'query'>,
  scopes: readonly string[],
  limit: number,
): Promise<{ scope: string; reviewed: ReviewedVersion }[]> {
  if (scopes.length === 0) return []
  const { rows } = await pool.query<{ scope: string; value: string }>(
    `select scope, value from record where ${REVIEWED} and scope = any($1) and ${STATE} in ('held', 'rejected')
     order by since desc limit $2`,
    [scopes, limit],
  )
  return rows.flatMap(({ scope, value }) => {
    const reviewed = unmarked(JSON.parse(value) as Tables['version'])
    return isUnderReview(reviewed) ? { scope, reviewed } : []
  })
}
