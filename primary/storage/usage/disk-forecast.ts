/** How full the disk with the primary's data is, and when it will be full if the repositories go on growing as they have lately. */
import { statfs } from 'node:fs/promises'
import type pg from 'pg'
import { DISK, readPlace } from '../content/place.js'

export interface DiskForecast {
  totalBytes: number
  freeBytes: number
  /** False: the files are in a bucket, and the disk has a cache of them. */
  hasFiles: boolean
  /** undefined: nothing is known about an earlier day. */
  growthPerDay: number | undefined
  /** undefined: not within ten years, as far as is known. */
  fullAtMs: number | undefined
}

const DAY_MS = 86_400_000
const RECENT_DAYS = 30
const FURTHEST_DAYS = 3650

/** `folder`: the primary's data. */
export async function diskForecast(pool: Pick<pg.Pool, 'query'>, folder: string, nowMs: number): Promise<DiskForecast> {
  const [{ blocks, bavail, bsize }, place, growthPerDay] = await Promise.all([
    statfs(folder),
    readPlace(pool),
    growthOf(pool, nowMs),
  ])
  const [freeBytes, hasFiles] = [bavail * bsize, (place?.url ?? DISK) === DISK]
  const days = hasFiles && growthPerDay !== undefined && growthPerDay > 0 ? freeBytes / growthPerDay : Infinity
  const fullAtMs = days <= FURTHEST_DAYS ? nowMs + days * DAY_MS : undefined
  return { totalBytes: blocks * bsize, freeBytes, hasFiles, growthPerDay, fullAtMs }
}

/** The first day with figures is only a starting point: an import or an upgrade may have brought everything on that day. */
async function growthOf(pool: Pick<pg.Pool, 'query'>, nowMs: number): Promise<number | undefined> {
  const { rows } = await pool.query<{ days: number | null; grown: string | null }>(
    `with start as (select greatest(min(day), $1::date - $2::int) as day from repository_use_day)
     select $1::date - start.day as days,
       (select sum(r.stored_bytes - coalesce(
          (select d.stored_bytes from repository_use_day d where d.scope = r.scope and d.day <= start.day order by d.day desc limit 1), 0))
        from repository_use r) as grown
     from start`,
    [new Date(nowMs).toISOString().slice(0, 10), RECENT_DAYS],
  )
  const { days = null, grown = null } = rows[0] ?? {}
  return days === null || days < 1 || grown === null ? undefined : Math.round(Number(grown) / days)
}
