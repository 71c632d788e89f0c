/**
 * Restores a primary from a backup, to any position of the log that the backup has. Everything is prepared beside the old state: the tables
 * in a schema of their own, blobs and keys by adding those that are not there. One transaction then replaces the old state and, with the
 * recovery key, begins the next epoch, so that nodes take back what they know beyond it. A restore that was interrupted before has changed
 * nothing, and can be repeated.
 */

import { access, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { publicHalves, type RecoveryKey } from '../../protocol/contract/recovery/key.js'
import type { Logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { failpoint } from '../../protocol/runtime/failpoint.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { DeclaredState } from '../database/declared-state.js'
import { fleetIn } from '../database/log/keys.js'
import { newestCheckpoint } from '../database/postgres/contents.js'
import { migrate } from '../database/postgres/migrate.js'
import { withPool } from '../database/postgres/pool.js'
import { PostgresRows } from '../database/postgres/rows.js'
import { inTransaction } from '../database/postgres/transaction.js'
import { StoredOutages } from '../fleet/history/outages.js'
import { openContent } from '../storage/content/open.js'
import type { BackupContents } from './contents/backup-contents.js'
import type { VaultManifest } from './contents/manifest.js'
import { openBackup } from './contents/sealed-backup.js'
import { withDatabase } from './database.js'
import { groupedSync } from './place/disk.js'
import { withVaultLock } from './place/lock.js'
import { type KeyFiles, readKeys, writeKeys } from './rescue/key-files.js'
import type { BlobRecovery } from './rescue/missing.js'
import { askNodesFor } from './rescue/report.js'
import { copyBlobs, missingIn } from './restored/blobs.js'
import { beginEpoch, sharedLength } from './restored/epoch.js'
import { logPoint, type RestoreTarget } from './restored/log-point.js'
import { fillRestoredSchema, keepPlace, RESTORED, rewind, switchTables, withRestoredSchema } from './restored/schema.js'
import { refuseSharedBucket, silenceTrialCopy } from './restored/trial.js'
import { keyName, type Vault, type VaultBackup } from './vault.js'

export interface VaultRestoreOptions {
  vault: Vault
  backup: VaultBackup
  /** undefined: everything that the backup has. */
  target: RestoreTarget | undefined
  /** The recovery key of the registry. It begins a new epoch, in which nodes take back what they know beyond the restored state. */
  recovery: RecoveryKey | undefined
  /** Opens the backup, if another key does. */
  opener?: RecoveryKey | undefined
  /** Folder with the primary's keys, for a backup without them. */
  keys?: string | undefined
  /** The primary in the folder is replaced. Otherwise folder and database must be empty. */
  isInPlace: boolean
  /** The copy is to run beside the original, and sends no events or messages. */
  isTrial?: boolean | undefined
  /** Awaited before anything is written. */
  begin: () => Promise<void>
  /** Backs up the state that is about to be replaced, and returns the id of the backup. `database`: its URL. */
  backUp?: (database: string) => Promise<string>
  /** Called before anything is replaced. */
  onChosen?: (moment: RestoredMoment) => void
  /** Folder of the program's migrations. */
  migrations: string
  declared: DeclaredState
  log: Logger
  now: () => string
  onProgress: (sentence: string) => void
}

export interface RestoredMoment {
  /** Time of the last change that is restored, ISO 8601. */
  at: string
  changes: number
  /** What is taken back: the number of changes, and the times of the first and the last of them. */
  lost: { changes: number; from: string; until: string } | null
}

export interface VaultRestoreReport extends RestoredMoment {
  fleet: string
  backup: string
  /** Backup of the state that was replaced. */
  replaced: string | null
  /** The new epoch. null: the log goes on where the backup ends. */
  epoch: number | null
  copied: number
  blobs: BlobRecovery
}

const NOTHING_MISSING: BlobRecovery = { blobs: 0, fetched: 0, missing: [] }
/** File with the newest checkpoint that a restore is about to write: tells a repeated restore that the first one has succeeded. */
const MARK = 'restoring'

export async function restoreFromVault(
  settings: PrimarySettings,
  options: VaultRestoreOptions,
): Promise<VaultRestoreReport> {
  const { vault, backup, recovery, isInPlace, target } = options
  const { manifest } = backup
  const contents = openBackup(vault, backup, options.opener ?? recovery)
  if ((isInPlace || target) && (!recovery || backup.copy))
    throw new RegistryError(
      'invalid',
      backup.copy
        ? 'An unencrypted copy of an earlier version is restored as a whole, into an empty folder'
        : 'Nodes take changes back only for the recovery key of the registry: name it with --recovery-key-file',
      { code: 'usage' },
    )
  // Opens a file of the backup before anything is written.
  const files = { ...(await contents.keys()), ...(await givenKeys(manifest, options.keys)) }
  if (isInPlace && (await fleetIn(join(settings.data, 'keys'))) !== manifest.fleet)
    throw new RegistryError('conflict', `${settings.data} does not hold the primary that was backed up`)
  const number = target ? (await logPoint(manifest, contents, target)).number : manifest.number
  await options.begin()
  failpoint('restore-begun')
  return await withVaultLock(vault.files, 'read', () =>
    withDatabase(settings, (url) =>
      withPool(url, async (pool) => {
        // Nothing counts before the switch, whose commit makes everything before it durable, too.
        pool.on('connect', (client) => void client.query('set synchronous_commit = off').catch(() => undefined))
        await migrate(pool, options.migrations)
        failpoint('restore-migrated')
        const mark = join(settings.data, MARK)
        if (!isInPlace && !(await isEmpty(pool)) && !(await hasBegun(pool, mark)))
          throw new RegistryError('conflict', 'The database is used by a primary already; name an empty one')
        const replaced = isInPlace && !(await isEmpty(pool)) ? await options.backUp?.(url) : undefined
        const report = {
          ...(await replace(settings, url, pool, { ...options, contents, files, number }, mark)),
          replaced: replaced ?? null,
        }
        await rm(mark, { force: true })
        failpoint('restore-unmarked')
        return report
      }),
    ),
  )
}

interface PreparedRestore extends VaultRestoreOptions {
  contents: BackupContents
  /** Keys of the primary. */
  files: KeyFiles
  /** Position in the log. */
  number: number
}

async function replace(
  settings: PrimarySettings,
  url: string,
  pool: pg.Pool,
  options: PreparedRestore,
  mark: string,
): Promise<Omit<VaultRestoreReport, 'replaced'>> {
  const { vault, backup, contents, files, recovery, migrations, declared, log, number: changes, onProgress } = options
  const { manifest, id } = backup
  const { fleet } = manifest
  await fillRestoredSchema(url, migrations, manifest, (table) => contents.rows(table))
  failpoint('restore-filled')
  return await withPool(url, async (restored) => {
    restored.on('connect', (client) => void client.query(`set search_path = ${RESTORED}`).catch(() => undefined))
    await migrate(restored, migrations)
    const moment = await goBack(url, pool, options)
    options.onChosen?.(moment)
    onProgress(`The tables of ${manifest.at} are there, with ${changes} changes`)

    if (manifest.without.includes('blobs')) await keepPlace(pool, declared)
    if (options.isTrial) await refuseSharedBucket(settings, pool, fleet)
    const parts = { fleet, pool, log, repair: async () => undefined, sync: groupedSync(settings.data) }
    const { blobs, places } = await openContent(settings, parts)
    try {
      const { copied, lost, damaged } = await copyBlobs(url, declared, contents, blobs, onProgress)
      const keys = join(settings.data, 'keys')
      await writeKeys(keys, options.isInPlace ? await absentIn(keys, files) : files)
      failpoint('restore-keys-written')
      // Noted before the switch, so that nodes are also asked if the restore is killed right after it.
      const missing = lost === 0 ? NOTHING_MISSING : await missingIn(restored, declared, blobs, damaged)
      if (missing.missing.length > 0) await askNodesFor(settings.data, changes, missing)
      failpoint('restore-missing-noted')
      // The heartbeats since the backup are lost, and the nodes must not count as cut off for that time.
      await new StoredOutages(restored).addAbsence({ fromMs: Date.parse(manifest.at), toMs: Date.parse(options.now()) })
      const others = (await vault.epochs()).filter((one) => one.epoch > manifest.epoch)
      const next =
        recovery && (await beginEpoch(restored, pool, { fleet, keys, files, recovery, now: options.now(), others }))
      await writeFile(mark, await newestCheckpoint(restored), { mode: 0o600, flush: true })
      failpoint('restore-marked')
      if (next) await vault.addEpoch(next)
      failpoint('restore-epoch-noted')
      await inTransaction(pool, async (client) => {
        await client.query('set local synchronous_commit = on')
        await keepBackupSettings(client, options.isInPlace)
        if (options.isTrial) await silenceTrialCopy(client)
        await switchTables(client, declared)
      })
      failpoint('restored')
      await pool.query('analyze')
      return { fleet, backup: id, ...moment, epoch: next?.epoch ?? null, copied, blobs: missing }
    } finally {
      await places.close()
    }
  })
}

/**
 * A primary that is restored in place goes on with its present settings of backups. Any other may be a trial beside the original, whose
 * backups it must neither add to nor prune, so the restored settings are suspended.
 */
async function keepBackupSettings(client: pg.ClientBase, isInPlace: boolean): Promise<void> {
  await client.query(`update ${RESTORED}.backup_settings set is_suspended = true`)
  if (!isInPlace) return
  await client.query(`delete from ${RESTORED}.backup_settings where exists (select from backup_settings)`)
  await client.query(`insert into ${RESTORED}.backup_settings select * from backup_settings`)
}

/** Takes back what is not wanted from the restored tables. */
async function goBack(
  url: string,
  pool: pg.Pool,
  { backup: { manifest }, recovery, number: changes }: PreparedRestore,
): Promise<RestoredMoment> {
  return await withRestoredSchema(url, async (client) => {
    // The job that made the backup was running at that moment, and would run again.
    await client.query("delete from job where kind = 'backup' and state = 'running'")
    if (recovery) await refuseOtherKey(client, manifest, recovery)
    const leftOut = (await isEmpty(pool)) ? await changesAfter(client, changes) : undefined
    if (changes < manifest.number) await rewind(client, changes)
    const { rows } = await client.query<{ at: Date }>('select at from log where number = $1', [changes])
    const lost = leftOut ?? (await changesAfter(pool, await sharedLength(pool)))
    return { at: rows[0]?.at.toISOString() ?? manifest.at, changes, lost }
  })
}

/** Nodes would not follow an epoch that another key begins. */
async function refuseOtherKey(client: pg.Client, { key }: VaultManifest, recovery: RecoveryKey): Promise<void> {
  const { signing, sealing } = publicHalves(recovery)
  if (keyName(sealing) === key) return
  const state = await MetadataState.open(new PostgresRows(client), { epoch: 1, number: 0 })
  if (state.access('recovery', 'key')?.signing !== signing)
    throw new RegistryError('forbidden', 'This is not the recovery key of the registry that was backed up', {
      code: 'recovery_key_invalid',
    })
}

async function givenKeys({ fleet, without }: VaultManifest, folder: string | undefined): Promise<KeyFiles> {
  if (folder === undefined && without.includes('keys'))
    throw new RegistryError('invalid', 'The backup has no keys: name the folder of the primary’s keys with --keys', {
      code: 'usage',
    })
  if (folder === undefined) return {}
  if ((await fleetIn(folder)) === fleet) return await readKeys(folder)
  throw new RegistryError('conflict', `${folder} does not hold the keys of the primary that was backed up`)
}

async function changesAfter(db: Pick<pg.ClientBase, 'query'>, number: number): Promise<RestoredMoment['lost']> {
  const { rows } = await db.query<{ changes: string; from: Date | null; until: Date | null }>(
    'select count(*) as changes, min(at) as from, max(at) as until from log where number > $1',
    [number],
  )
  const [row] = rows
  if (!row?.from || !row.until) return null
  return { changes: Number(row.changes), from: row.from.toISOString(), until: row.until.toISOString() }
}

async function isEmpty(pool: pg.Pool): Promise<boolean> {
  const { rows } = await pool.query<{ used: boolean }>('select exists (select from log) as used')
  return rows[0]?.used !== true
}

/** Whether an interrupted restore into this folder has filled the database already. */
async function hasBegun(pool: pg.Pool, mark: string): Promise<boolean> {
  const note = await readFile(mark, 'utf8').catch(() => undefined)
  if (note === undefined) return false
  const { rowCount } = await pool.query('select from checkpoint where note = $1', [note])
  return rowCount === 1
}

async function absentIn(dir: string, files: KeyFiles): Promise<KeyFiles> {
  const absent: KeyFiles = {}
  for (const [name, text] of Object.entries(files))
    await access(join(dir, name)).catch(() => {
      absent[name] = text
    })
  return absent
}
