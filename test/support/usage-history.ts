/**
 * Gives a fleet a generated history of sizes and downloads, for tests and pictures. Its local and remote repositories must exist already. They
 * are counted as larger than their files are, so that the disk of this machine fills at the wanted time.
 */
import { statfs } from 'node:fs/promises'
import pg from 'pg'
import { daysUpTo } from '../../primary/storage/usage/days.js'
import type { TestFleet } from './fleet.js'

export interface UsageHistoryDraft {
  /** Days before today. */
  days?: number
  diskFullInDays?: number
  /** The first repository gets an import so many days ago, which is as large as the growth of ten days. */
  importDaysAgo?: number
}

/** From Sunday on. The mean is 1. */
const WEEKDAYS = [0.2, 1.2, 1.4, 1.3, 1.5, 1.1, 0.3]

/** Returns the mean growth of all repositories, in bytes a day. The first one by key has the largest share. */
export async function generateUsageHistory(
  fleet: TestFleet,
  databaseUrl: string,
  { days = 30, diskFullInDays = 75, importDaysAgo }: UsageHistoryDraft = {},
): Promise<number> {
  const { items } = (await fleet.api('GET', '/api/v1/usage?limit=1000')) as { items: { repository: string }[] }
  const { bavail, bsize } = await statfs(fleet.dir)
  const growth = (bavail * bsize) / diskFullInDays
  const shares = items.map((_, place) => 1 / (place + 1))
  const allShares = shares.reduce((sum, share) => sum + share, 0)
  const dates = daysUpTo(Date.now(), days + 1)
  const weights = dates.map((day) => WEEKDAYS[new Date(day).getUTCDay()] ?? 1)
  const database = new pg.Client(databaseUrl)
  await database.connect()
  try {
    for (const [place, { repository }] of items.entries()) {
      const share = (shares[place] ?? 0) / allShares
      let size = 10 * growth * share
      const sizes = weights.map((weight, i) => {
        size += growth * share * weight + (place === 0 && days - i === importDaysAgo ? 10 * growth : 0)
        return Math.round(size)
      })
      const downloads = weights.map((weight, i) =>
        Math.round(share * weight * (4000 + 30 * i + 300 * Math.sin(i + place))),
      )
      await writeDays(database, repository, dates, sizes, downloads)
    }
    await database.query(
      `insert into content_day select day, sum(stored_bytes) from repository_use_day group by day
       on conflict (day) do update set stored_bytes = excluded.stored_bytes`,
    )
  } finally {
    await database.end()
  }
  return growth
}

async function writeDays(database: pg.Client, key: string, days: string[], sizes: number[], downloads: number[]) {
  const { rows } = await database.query<{ scope: string }>(
    "select value::json ->> 'scope' as scope from record where kind = 'repository' and name = $1 and until is null",
    [key],
  )
  await database.query(
    `with generated as (select * from unnest($2::date[], $3::bigint[], $4::bigint[]) as t(day, size, downloads)),
     sizes as (insert into repository_use_day select $1, day, size from generated
       on conflict (scope, day) do update set stored_bytes = excluded.stored_bytes),
     downloads as (insert into download_day select $1, day, downloads, 0 from generated
       on conflict (scope, day) do update set direct = excluded.direct)
     insert into repository_use values ($1, 1, 0, $5, $5)
     on conflict (scope) do update set stored_bytes = $5, own_bytes = $5`,
    [rows[0]?.scope, days, sizes, downloads, sizes.at(-1)],
  )
}
