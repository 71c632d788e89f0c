import type pg from 'pg'
import { type FindHolders, MAX_HOLDERS } from '../../../protocol/rest/api/search.js'

/** Finds the visible files with a given digest. */
export function holdersIn(pool: Pick<pg.Pool, 'query'>): FindHolders {
  return async (digest, only) => {
    const { rows } = await pool.query<{ scope: string; name: string }>({
      name: 'row_holders',
      text: `select * from (select scope, name from record where kind = 'file' and digest = $1 and until is null offset 0) as file
             where $2::text is null or scope = $2 order by scope, name limit ${MAX_HOLDERS}`,
      values: [digest, only],
    })
    return rows.map(({ scope, name }) => ({ scope, path: name }))
  }
}
