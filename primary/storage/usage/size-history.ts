/**
 * Sizes at the end of each day: those of repositories, which file-changes.ts writes, and that of the whole content. A day without a row has
 * the size of the day before. The history goes by scope, so a repository that is deleted and created again starts anew.
 */
import type pg from 'pg'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { dayAt, daysUpTo, KEPT_DAYS } from './days.js'

/** One for each day up to today. null: the day is before the first one that is known. */
export type DailySizes = (number | null)[]

type Queries = Pick<pg.Pool, 'query'>

/** `cairn usage --days` looks back this far. */
const OLDEST_DAYS = 3650

/** Returns the summed sizes of each group of scopes. */
export async function sizesOfRepositories(
  db: Queries,
  groups: readonly (readonly string[])[],
  length: number,
  nowMs: number,
): Promise<DailySizes[]> {
  const days = daysUpTo(nowMs, length)
  const { rows } = await db.query<{ place: number; day: string; change: string }>({
    name: 'usage_sizes',
    text: `select place, to_char(least(greatest(day, $3::date), $4::date), 'YYYY-MM-DD') as day, sum(change) as change
           from unnest($1::text[], $2::int[]) as t(s, place) cross join lateral (
             select day, stored_bytes - coalesce(lag(stored_bytes) over (order by day), 0) as change from repository_use_day
             where scope = s and day >= coalesce((select max(day) from repository_use_day where scope = s and day <= $3::date), $3::date)
           ) as changes group by 1, 2`,
    values: [groups.flat(), groups.flatMap((scopes, place) => scopes.map(() => place)), days[0], days.at(-1)],
  })
  const changes = new Map(rows.map(({ place, day, change }) => [`${place} ${day}`, Number(change)]))
  return groups.map((_, place) => {
    let size: number | null = null
    return days.map((day) => {
      const change = changes.get(`${place} ${day}`)
      if (change !== undefined) size = (size ?? 0) + change
      return size
    })
  })
}

/**
 * The sizes of the whole content. A promoted file takes room on the disk once, however many repositories have it. Before the first
 * measurement, as after an upgrade, the sizes follow the changes of the repositories, in which such a file counts each time.
 */
export async function sizesOfContent(db: Queries, length: number, nowMs: number): Promise<DailySizes> {
  const measured = await measuredSizes(db, length, nowMs)
  const first = measured.findIndex((size) => size !== null)
  if (first === 0) return measured
  const { rows } = await db.query<{ scope: string }>('select scope from repository_use')
  const [sums = []] = await sizesOfRepositories(db, [rows.map(({ scope }) => scope)], length, nowMs)
  const copies = (sums[first] ?? 0) - (measured[first] ?? 0)
  return sums.map((sum, i) => measured[i] ?? (sum === null ? null : sum - copies))
}

async function measuredSizes(db: Queries, length: number, nowMs: number): Promise<DailySizes> {
  const { rows } = await db.query<{ bytes: string | null }>({
    name: 'usage_content',
    text: `select (select stored_bytes from content_day where day <= d order by day desc limit 1) as bytes
           from unnest($1::date[]) as t(d) order by d`,
    values: [daysUpTo(nowMs, length)],
  })
  return rows.map(({ bytes }) => (bytes === null ? null : Number(bytes)))
}

/** Writes today's size of the content, from tables that must have caught up with the log. */
export async function measureContent(db: Queries, nowMs: number): Promise<void> {
  await db.query({
    text: `insert into content_day (day, stored_bytes)
           select $1, (select coalesce(sum(stored_bytes), 0) from repository_use) - (select coalesce(sum(repeated), 0) from (
             select max(size) * (count(distinct scope) - 1) as repeated from shared_blob group by digest) as blobs)
           on conflict (day) do update set stored_bytes = excluded.stored_bytes`,
    values: [dayAt(nowMs)],
    ...LONG_QUERY,
  })
}

/** A repository keeps the last of its older days in each month, for ten years. The newest row always stays, since later days have its size. */
export async function pruneSizes(db: Queries, nowMs: number): Promise<void> {
  const [kept, oldest] = [dayAt(nowMs, KEPT_DAYS), dayAt(nowMs, OLDEST_DAYS)]
  await db.query({
    text: `delete from repository_use_day as old where day < $1 and exists (
             select from repository_use_day where scope = old.scope and day > old.day
               and day <= greatest($2::date, (date_trunc('month', old.day::timestamp) + interval '1 month - 1 day')::date))`,
    values: [kept, oldest],
    ...LONG_QUERY,
  })
  await db.query('delete from content_day where day < (select max(day) from content_day where day <= $1)', [kept])
}
