/** The history of the counts: the last one of each day, for each repository, so that sums can leave out what a reader may not see. */
import type pg from 'pg'
import { COUNTED_SEVERITIES, type SeverityCounts } from '../../../protocol/rest/shapes/severity-words.js'
import { isAmong } from '../../database/postgres/among.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { countsOf, UNEXAMINED } from './ranks.js'

type Queries = Pick<pg.Pool, 'query'>

export interface RepositoryCount {
  scope: string
  byRank: readonly number[]
  /** Why no version of the repository counts as examined. */
  reason: string | undefined
}

export interface CountedDay {
  /** In UTC. */
  day: string
  countedAt: Date
  counts: SeverityCounts
}

const KEPT_DAYS = 90
/** The scope of the row that says that a day was counted. */
const ALL = ''

export function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10)
}

/** Replaces the count of that day, and forgets the days that are too old, or that a wrong clock has put into the future. */
export async function saveDay(pool: pg.Pool, counted: readonly RepositoryCount[], atMs: number): Promise<void> {
  const rows = [
    { scope: ALL, byRank: [], reason: undefined },
    ...counted.filter(({ byRank }) => byRank.some((count) => count > 0)),
  ]
  await inTransaction(pool, async (client) => {
    await client.query(`delete from severity_day where day >= $1 or day <= $1::date - ${KEPT_DAYS}`, [dayOf(atMs)])
    await client.query(
      `insert into severity_day select $1, s, $2, c::int[], r from unnest($3::text[], $4::text[], $5::text[]) as t(s, c, r)`,
      [
        dayOf(atMs),
        new Date(atMs),
        rows.map(({ scope }) => scope),
        rows.map(({ byRank }) => `{${byRank}}`),
        rows.map(({ reason }) => reason ?? null),
      ],
    )
  })
}

/** The sums over some repositories, the oldest day first. `most`: the number of days with a count to go back. */
export async function readDays(db: Queries, scopes: readonly string[], most = KEPT_DAYS): Promise<CountedDay[]> {
  const sums = COUNTED_SEVERITIES.map((_, rank) => `coalesce(sum(counts[${rank + 1}]), 0)::int`)
  const { rows } = await db.query<Omit<CountedDay, 'counts'> & { sums: number[] }>(
    `select day::text, max(counted_at) as "countedAt", array[${sums}] as sums from severity_day
     where day > (select max(day) from severity_day) - $2::int and ${isAmong('scope', '$1')} group by day order by day`,
    [[ALL, ...scopes], most],
  )
  return rows.map(({ sums: byRank, ...day }) => ({ ...day, counts: countsOf(byRank) }))
}

/** The repositories of the last count whose versions are unexamined for one reason. */
export async function readUncovered(db: Queries): Promise<{ scope: string; versions: number; reason: string }[]> {
  const { rows } = await db.query<{ scope: string; versions: number; reason: string }>(
    `select scope, counts[${UNEXAMINED + 1}] as versions, reason from severity_day
     where day = (select max(day) from severity_day) and reason is not null and counts[${UNEXAMINED + 1}] > 0
     order by versions desc, scope`,
  )
  return rows
}
