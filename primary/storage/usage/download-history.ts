/**
 * The downloads of each repository by day. A download through a virtual repository counts for that one, and separately for the first of its
 * members that has the file.
 */
import type pg from 'pg'
import type { DownloadCount } from '../../../protocol/process/observe/tally.js'
import { IS_FILE_BY_KEY } from '../../database/postgres/by-key.js'
import { dayAt, daysUpTo, KEPT_DAYS } from './days.js'

export interface DailyDownloads {
  direct: number
  throughVirtual: number
}

type Queries = Pick<pg.Pool, 'query'>

/** `holdersOf`: the scopes of a virtual repository's members, or else the scope itself. */
export async function noteDownloads(
  db: Queries,
  counts: readonly DownloadCount[],
  holdersOf: (scope: string) => string[],
  nowMs: number,
): Promise<void> {
  const counted = counts.filter(({ count }) => count > 0)
  if (counted.length === 0) return
  const members = [...new Set(counted.map(({ scope }) => scope))].flatMap((scope) =>
    holdersOf(scope).flatMap((member) => (member === scope ? [] : { scope, member })),
  )
  await db.query({
    name: 'usage_downloads_note',
    text: `with counted as (select * from unnest($1::text[], $2::text[], $3::bigint[]) as t(s, p, c))
           insert into download_day as now (scope, day, direct, through_virtual)
           select s, $6, sum(direct), sum(through) from (
             select s, c as direct, 0 as through from counted
             union all
             select member, 0, c from counted cross join lateral (
               select member from unnest($4::text[], $5::text[]) with ordinality as m(asked, member, place)
               where asked = s and exists (select from record where ${IS_FILE_BY_KEY} and scope = member and name = p offset 0)
               order by place limit 1) as holder
           ) as downloads group by s
           on conflict (scope, day) do update
           set direct = now.direct + excluded.direct, through_virtual = now.through_virtual + excluded.through_virtual`,
    values: [
      counted.map(({ scope }) => scope),
      counted.map(({ path }) => path),
      counted.map(({ count }) => count),
      members.map(({ scope }) => scope),
      members.map(({ member }) => member),
      dayAt(nowMs),
    ],
  })
}

/** The sums of some repositories, for each day up to today. */
export async function downloadsByDay(
  db: Queries,
  scopes: readonly string[],
  length: number,
  nowMs: number,
): Promise<DailyDownloads[]> {
  const days = daysUpTo(nowMs, length)
  const { rows } = await db.query<Record<'day' | 'direct' | 'through', string>>({
    name: 'usage_downloads',
    text: `select to_char(day, 'YYYY-MM-DD') as day, sum(direct) as direct, sum(through_virtual) as through
           from download_day where scope = any($1) and day >= $2 group by 1`,
    values: [scopes, days[0]],
  })
  const found = new Map(rows.map((row) => [row.day, row]))
  return days.map((day) => ({
    direct: Number(found.get(day)?.direct ?? 0),
    throughVirtual: Number(found.get(day)?.through ?? 0),
  }))
}

export async function pruneDownloads(db: Queries, nowMs: number): Promise<void> {
  await db.query('delete from download_day where day < $1', [dayAt(nowMs, KEPT_DAYS)])
}
