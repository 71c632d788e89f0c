/** Tells when the database was last rescued or restored. Its tables may lack what happened before, so rules that delete must not rely on them. */
import type pg from 'pg'
import { parseNote } from '../../../protocol/contract/log/checkpoint.js'

/** The beginning of the newest epoch, in milliseconds since 1970. undefined: the database was never rescued or restored. */
export async function lastLossMs(database: Pick<pg.Pool, 'query'>): Promise<number | undefined> {
  const { rows } = await database.query<{ note: string }>('select note from epoch order by epoch desc limit 1')
  const time = rows[0] && parseNote(rows[0].note)?.time
  return time === undefined ? undefined : Date.parse(time)
}
