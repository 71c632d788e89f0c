/** Hands a restored repository the rows that name its earlier scopes in tables outside the log. Repeating this does no harm. */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

/** The tables, each with the columns that are unique within a scope. A row that the repository has got since its restore wins. */
const FOLLOWING: Record<string, readonly string[]> = {
  build_input: [],
  build_output: [],
  retention_removal: [],
  lock_file: ['owner', 'name'],
  download: ['path', 'day'],
  downloader: ['path', 'day', 'user_name', 'address'],
  signature_result: ['package', 'version'],
}

export async function adoptReferences(
  database: Pick<pg.Pool, 'query'>,
  { scope, formerScopes = [] }: RepositoryRecord,
): Promise<void> {
  for (const former of formerScopes.toReversed())
    for (const [table, unique] of Object.entries(FOLLOWING)) {
      const same = unique.map((column) => ` and own.${column} = former.${column}`).join('')
      const isFree = unique.length === 0 ? 'true' : `not exists (select from ${table} own where own.scope = $1${same})`
      await database.query({
        text: `update ${table} former set scope = $1 where scope = $2 and ${isFree}`,
        values: [scope, former],
        ...LONG_QUERY,
      })
    }
}
