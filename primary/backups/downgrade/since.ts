/** What was changed after a position of the log, for somebody who is about to take it back. */
import type pg from 'pg'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

export interface PublishedVersion {
  repository: string
  package: string
  version: string
}

export interface ChangesSince {
  /** Number of changes of any kind. */
  changes: number
  /** Versions of local repositories that are new, or have new files. */
  published: PublishedVersion[]
}

export async function changesSince(pool: pg.Pool, number: number): Promise<ChangesSince> {
  const head = await pool.query<{ number: string }>('select number from head')
  const { rows } = await pool.query<PublishedVersion>({
    text: `select distinct r.name as repository, f.value::json ->> 'package' as package, f.value::json ->> 'version' as version
           from record r join record f on f.scope = r.value::json ->> 'scope'
           where r.kind = 'repository' and r.until is null and r.value::json ->> 'type' = 'local'
             and f.kind = 'file' and f.until is null and f.since > $1 and f.value::json ->> 'removedAt' is null
           order by 1, 2, 3`,
    values: [number],
    ...LONG_QUERY,
  })
  return { changes: Number(head.rows[0]?.number) - number, published: rows.filter((row) => !isIndexSet(row.package)) }
}
