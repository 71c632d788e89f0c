/** Begins the epoch in which a restored log goes on. Nodes take back what they know beyond its beginning. */
import type pg from 'pg'
import { LogKeys } from '../../../protocol/contract/log/keys.js'
import type { RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import { RescuedLog } from '../../database/log/rescued-log.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { type KeyFiles, signingKey } from '../rescue/key-files.js'
import { successionsIn } from '../rescue/rescue.js'
import type { BegunEpoch } from '../vault.js'
import { RESTORED } from './schema.js'

export interface NextEpoch {
  fleet: string
  /** Folder of the keys. */
  keys: string
  files: KeyFiles
  recovery: RecoveryKey
  now: string
  /** Epochs that earlier restores of these backups have begun. */
  others: readonly BegunEpoch[]
}

/** Begins the next epoch in the restored tables, at a length up to which the replaced log is the same. */
export async function beginEpoch(
  restored: pg.Pool,
  current: pg.Pool,
  { fleet, keys, files, recovery, now, others }: NextEpoch,
): Promise<BegunEpoch> {
  const known = new LogKeys(fleet, recovery.logKey, await successionsIn(restored))
  const log = await RescuedLog.open(restored, known)
  for (const pool of [restored, current]) {
    const { rows } = await pool.query<{ note: string }>('select note from epoch order by epoch')
    log.know(rows.map(({ note }) => note))
  }
  const { rows } = await current.query<{ number: string }>('select coalesce(max(number), 0) as number from log')
  const common = await sharedLength(current)
  // A log that ends earlier is no other log.
  const shared = common === Number(rows[0]?.number) ? log.number : common
  log.know(others.map(({ note }) => note))
  const length = Math.min(log.number, shared, ...others.map(({ number }) => number))
  const { epoch } = await inTransaction(restored, (client) =>
    log.begin(client, length, { key: signingKey(known.newest, keys, files), recovery, now }),
  )
  const notes = await restored.query<{ note: string }>('select note from epoch where epoch = $1', [epoch])
  return { epoch, number: length, note: notes.rows[0]?.note ?? '' }
}

/** Length up to which the restored log and the one that it replaces are the same. */
export async function sharedLength(current: pg.Pool): Promise<number> {
  const { rows } = await current.query<{ shared: string }>({
    text: `select coalesce(max(a.number), 0) as shared from log a join ${RESTORED}.log b on a.number = b.number and a.leaf = b.leaf`,
    ...LONG_QUERY,
  })
  return Number(rows[0]?.shared ?? 0)
}
