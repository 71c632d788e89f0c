/**
 * A stored file can come to be listed in a further place without any new file, as when a Debian package is uploaded to another suite. For
 * the clients of that place, the version is as young as that change.
 */
import type pg from 'pg'
import { decodeChange } from '../../../protocol/contract/log/entry.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'

interface EntryChange {
  version: string
  before: string
  after: string
  at: Date
  body: Buffer | null
}

const PAGE = 500
const ROWS = `select sub, since, value::json ->> 'meta' as meta from record
  where kind = 'version' and scope = $1 and name = $2 and sub = any($3)`
// Current and past records have an index each. The limit makes the planner look each number up instead of joining with the whole log.
const CHANGES = `
  select version, before, after, at, body from (
    select sub as version, since, meta as after, lag(meta) over (partition by sub order by since) as before
    from (${ROWS} and until is null union all ${ROWS} and until is not null) as states) as changed
  cross join lateral (select at, body from log where number = since limit 1) as change
  where before <> after order by since`

/** When the entry of each version of a package last gained a place, in milliseconds since 1970. An import does not count. */
export async function lastPlaces(
  db: Pick<pg.Pool, 'query'>,
  scope: string,
  format: Pick<Format, 'places'>,
  versions: readonly VersionRecord[],
): Promise<ReadonlyMap<string, number>> {
  const times = new Map<string, number>()
  if (!format.places) return times
  for (let at = 0; at < versions.length; at += PAGE) {
    const records = new Map(versions.slice(at, at + PAGE).map((record) => [record.version, record]))
    const { rows } = await db.query<EntryChange>(CHANGES, [scope, versions[0]?.package, [...records.keys()]])
    for (const change of rows) {
      const record = records.get(change.version)
      if (!record || (change.body && decodeChange(change.body).imported)) continue
      const known = new Set(format.places({ ...record, meta: change.before }))
      if (format.places({ ...record, meta: change.after }).some((place) => !known.has(place)))
        times.set(change.version, change.at.getTime())
    }
  }
  return times
}
