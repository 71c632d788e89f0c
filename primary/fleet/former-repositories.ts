/** A node that was cut off reports downloads from repositories that have been deleted since. Who-uses and retention still need those. */
import type pg from 'pg'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

/** Each lookup reads the past records of all repositories, and a node chooses the scopes. */
const MOST_LOOKUPS = 100

/** For each scope its repository, the one that was restored from it, or else its last record. Scopes that never existed are absent. */
export async function repositoriesEverAt(
  { pool, metadata }: { pool: Pick<pg.Pool, 'query'>; metadata: Pick<Metadata, 'scope' | 'repositories'> },
  scopes: readonly string[],
): Promise<Map<string, RepositoryRecord>> {
  const found = new Map<string, RepositoryRecord>()
  const deleted: string[] = []
  for (const scope of new Set(scopes)) {
    const record = metadata.scope(scope) ?? metadata.repositories().find((one) => one.formerScopes?.includes(scope))
    if (record) found.set(scope, record)
    else if (!scope.includes('\0')) deleted.push(scope)
  }
  if (deleted.length === 0) return found
  const { rows } = await pool.query<{ value: string }>(
    // Postgres refuses some Unicode escapes that a description may have.
    `select value from unnest($2::text[]) as s cross join lateral (
       select value from record where kind = 'repository' and scope = $1 and until is not null
         and case when strpos(value, s) > 0 then replace(value, '\\u', '\\n')::json ->> 'scope' = s end
       order by since desc limit 1) as last`,
    [FLEET, deleted.slice(0, MOST_LOOKUPS)],
  )
  // The rows of this kind are records of repositories.
  for (const record of rows.map(({ value }) => JSON.parse(value) as RepositoryRecord)) found.set(record.scope, record)
  return found
}
