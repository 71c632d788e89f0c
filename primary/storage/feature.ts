/** The keys, the database with its records, the content store and the signed log. Every other feature builds on these. */

import { join } from 'node:path'
import { waitingRoom } from '../../protocol/runtime/reading/waiting-room.js'
import { withDiskSpace } from '../database/postgres/disk-space.js'
import { readiness } from '../database/postgres/readiness.js'
import { feature, type ProcessParts } from '../feature.js'
import {
  checkDatabase,
  checkDatabaseClock,
  checkPrimaryDisk,
  checkUnopenedDatabase,
  DATABASE_SILENT,
} from './checks.js'
import { type OpenStorageParts, openStorage } from './open.js'

async function open(parts: ProcessParts & OpenStorageParts) {
  const { settings, root, life } = parts
  const storage = await openStorage(settings, root, parts)
  life.onClose(await waitingRoom.useFolder(join(settings.data, 'reading')))
  const { pool, state: metadata, ledger, blobs, signing, signer } = storage
  const embedded = settings.databaseUrl === undefined ? join(settings.data, 'postgres') : undefined
  const databaseProblem = withDiskSpace(
    // The check fails while the ledger waits for the database.
    readiness(() => ledger.check(), DATABASE_SILENT),
    embedded,
  )
  return { storage, pool, metadata, ledger, blobs, signing, signer, keys: signing.publicKeys, databaseProblem }
}

export const storageFeature = feature({
  open,
  observe: ({ storage, pool, metadata, ledger, databaseProblem }, metrics) => {
    metrics.gauge('cairn_log_number', 'Number of the newest change.', () => metadata.head.number)
    metrics.gauge('cairn_log_follower_lag', 'Changes that a follower of the log has not taken in yet.', () =>
      storage.logReader.lags(),
    )
    metrics.gauge('cairn_database_up', 'Whether the database answers and has space (1), or not (0).', async () =>
      Number((await databaseProblem()) === undefined || ledger.isBehind),
    )
    metrics.gauge(
      'cairn_database_behind',
      'Whether the database lacks committed changes, so that nothing can be written (1), or not (0).',
      () => Number(ledger.isBehind),
    )
    metrics.gauge('cairn_database_queries_waiting', 'Queries that wait for a connection.', () => pool.waitingCount)
    metrics.gauge('cairn_database_bytes', 'Size of the database.', async () => {
      const { rows } = await pool.query<{ bytes: string }>('select pg_database_size(current_database()) as bytes')
      return Number(rows[0]?.bytes ?? 0)
    })
  },
  checks: ({ settings, storage, databaseProblem }, { isThorough }) => ({
    disk: () => checkPrimaryDisk(storage, settings.data),
    clock: () => checkDatabaseClock(storage.pool, 'the primary and the database'),
    database: async () => checkDatabase(storage, await databaseProblem(), isThorough),
  }),
  checksWhenStopped: (settings, root) => ({ database: () => checkUnopenedDatabase(settings, root) }),
  state: {
    tables: {
      migration: { is: 'rebuilt' },
      log: { is: 'rebuilt', repository: 'kept' },
      head: { is: 'rebuilt' },
      checkpoint: { is: 'rebuilt' },
      epoch: { is: 'rebuilt' },
      record: { is: 'rebuilt', repository: 'kept' },
      usage: { is: 'rebuilt', repository: 'kept' },
      log_position: { is: 'derived' },
      log_tile: { is: 'derived' },
      active_primary: { is: 'rebuilt' },
      shared_key: { is: 'rebuilt' },
    },
  },
})
