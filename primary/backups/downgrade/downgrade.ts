/**
 * Takes a stopped primary back to the moment before its last upgrade, with the tables of the earlier version. Like a restore, it prepares
 * them in a schema of their own and switches in one transaction, so an interrupted downgrade has changed nothing that matters. Small
 * files are unpacked first if the earlier version does not know packs.
 */

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { publicHalves, type RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { type DatabaseShape, makeSchema, rowsOf, shapeOf, withClient } from '../../database/postgres/contents.js'
import { refuseNewer } from '../../database/postgres/migrate.js'
import { withPool } from '../../database/postgres/pool.js'
import { isShared } from '../../database/term.js'
import { COPY_SCHEMA, dropCopy, readCopy, type UpgradeCopy } from '../../database/upgrade-copy.js'
import { demandPrimary } from '../create.js'
import { withDatabase } from '../database.js'
import { beginEpoch } from '../restored/epoch.js'
import { fillRestoredSchema, RESTORED, rewind, withRestoredSchema } from '../restored/schema.js'
import type { BegunEpoch } from '../vault.js'
import { type ChangesSince, changesSince } from './since.js'

export interface DowngradeOptions {
  /** Folder of the program's migrations. */
  migrations: string
  declared: DeclaredState
  /** Begins the epoch in which nodes take back what they know of the time since. */
  recovery: RecoveryKey | undefined
  /** Nothing is written. */
  isDryRun: boolean
  /** Brings the keys into the data folder, if several primaries share them. */
  shareKeys: ((pool: pg.Pool) => Promise<unknown>) | undefined
  /** Awaited before the new epoch counts. */
  onEpoch: (begun: BegunEpoch) => Promise<void>
  now: () => string
}

export interface DowngradePlan extends ChangesSince {
  /** Time of the upgrade, ISO 8601. */
  at: string
  /** What nodes need. `rejoin`: they cannot follow, because the registry had no recovery key. */
  nodes: 'nothing' | 'recovery-key' | 'rejoin'
}

/** Versions without this migration cannot read packs. */
const PACKS_MIGRATION = '0061_packs.sql'

export async function downgrade(settings: PrimarySettings, options: DowngradeOptions): Promise<DowngradePlan> {
  if (!options.shareKeys) await demandPrimary(settings.data)
  return await withDatabase(settings, (url) =>
    withPool(url, async (pool) => {
      const copy = await demandCopy(pool, options.migrations)
      const since = await changesSince(pool, copy.number)
      const signing = await recoveryKeyAt(pool, copy.number)
      const nodes = since.changes === 0 ? 'nothing' : signing === undefined ? 'rejoin' : 'recovery-key'
      const plan: DowngradePlan = { at: copy.at, ...since, nodes }
      if (options.isDryRun) return plan
      if (await isShared(pool)) throw new RegistryError('conflict', 'A primary runs on this database; stop all first')
      const recovery = nodes === 'recovery-key' ? demandKey(options.recovery, signing) : undefined
      if (!copy.migrations.some(({ name }) => name === PACKS_MIGRATION)) await unpackFiles(settings.data)
      await prepareTables(url, copy, options)
      if (recovery) await options.onEpoch(await nextEpoch(settings.data, url, pool, recovery, options))
      // The primary would take the later changes for lost ones, and write them back.
      else if (nodes === 'rejoin') await rm(join(settings.data, 'log'), { recursive: true, force: true })
      await withClient(url, (client) => replaceSchema(client, options.migrations))
      return plan
    }),
  )
}

async function unpackFiles(data: string): Promise<void> {
  const blobs = new DiskBlobs(join(data, 'store'))
  await blobs.start()
  try {
    await blobs.unpack()
  } finally {
    await blobs.close()
  }
  // The cache for a bucket is filled again.
  await rm(join(data, 'cache', 'packs'), { recursive: true, force: true })
}

async function demandCopy(pool: pg.Pool, migrations: string): Promise<UpgradeCopy> {
  const copy = await readCopy(pool)
  if (!copy) throw new RegistryError('missing', 'The database was not migrated in the last 30 days, or was taken back')
  await refuseNewer(pool, migrations)
  const same = await pool.query('select from head where epoch = $1 and number >= $2', [copy.epoch, copy.number])
  if (same.rowCount === 1) return copy
  throw new RegistryError('conflict', 'The registry was restored or rescued after the upgrade; restore an older backup')
}

/** The public key that signs new epochs, as it was at a position of the log. */
async function recoveryKeyAt(pool: pg.Pool, number: number): Promise<string | undefined> {
  const { rows } = await pool.query<{ signing: string }>(
    `select value::json ->> 'signing' as signing from record
     where kind = 'access' and scope = 'fleet' and name = 'recovery' and since <= $1 and (until is null or until > $1)`,
    [number],
  )
  return rows[0]?.signing
}

function demandKey(recovery: RecoveryKey | undefined, signing: string | undefined): RecoveryKey {
  if (!recovery)
    throw new RegistryError(
      'invalid',
      'Nodes take changes back only for the recovery key of the registry: name it with --recovery-key-file',
      { code: 'usage' },
    )
  if (publicHalves(recovery).signing === signing) return recovery
  throw new RegistryError('forbidden', 'This is not the recovery key that the registry had before the upgrade', {
    code: 'recovery_key_invalid',
  })
}

async function prepareTables(
  url: string,
  copy: UpgradeCopy,
  { migrations, declared }: DowngradeOptions,
): Promise<void> {
  await withClient(url, async (source) => {
    await source.query('begin')
    const made = new Set((await madeBy(source, migrations, copy)).map(({ name }) => name.replaceAll('"', '')))
    const tables = copy.tables.filter(({ name }) => made.has(name) && !declared.derivedTables.includes(name))
    // A table is read from the copy if that has it, and otherwise as it is now.
    await source.query(`select set_config('search_path', '${COPY_SCHEMA}, ' || quote_ident(current_schema()), false)`)
    await fillRestoredSchema(url, migrations, { ...copy, tables }, (table) => rowsOf(source, table))
  })
  await withRestoredSchema(url, (client) => rewind(client, copy.number))
}

async function nextEpoch(
  data: string,
  url: string,
  pool: pg.Pool,
  recovery: RecoveryKey,
  { shareKeys, now }: DowngradeOptions,
): Promise<BegunEpoch> {
  const keys = join(data, 'keys')
  await shareKeys?.(pool)
  const fleet = await demandPrimary(data)
  return await withPool(url, (restored) => {
    restored.on('connect', (client) => void client.query(`set search_path = ${RESTORED}`).catch(() => undefined))
    return beginEpoch(restored, pool, { fleet, keys, files: {}, recovery, now: now(), others: [] })
  })
}

/** Removes what the migrations have made, and nothing else that lies in the schema. The prepared tables and functions take its place. */
async function replaceSchema(client: pg.Client, migrations: string): Promise<void> {
  await client.query('begin')
  const { rows } = await client.query<{ schema: string }>('select quote_ident(current_schema()) as schema')
  const schema = rows[0]?.schema
  const prepared = await objectsIn(client, RESTORED)
  const present = await madeBy(client, migrations, await shapeOf(client))
  for (const { kind, name } of present) await client.query(`drop ${kind} if exists ${schema}.${name} cascade`)
  for (const { kind, name } of prepared) await client.query(`alter ${kind} ${RESTORED}.${name} set schema ${schema}`)
  await client.query(`drop schema ${RESTORED}`)
  await dropCopy(client)
  await client.query('commit')
}

interface SchemaObject {
  kind: 'table' | 'function'
  /** The name in SQL; that of a function includes its arguments. */
  name: string
}

/** Finds out what some migrations make by running them in an empty schema. `client` must be in a transaction. */
async function madeBy(client: pg.Client, migrations: string, shape: DatabaseShape): Promise<SchemaObject[]> {
  await client.query('savepoint trial; create schema cairn_trial; set local search_path = cairn_trial')
  await makeSchema(client, migrations, shape)
  const made = await objectsIn(client, 'cairn_trial')
  await client.query('rollback to trial')
  return made
}

async function objectsIn(client: pg.Client, schema: string): Promise<SchemaObject[]> {
  const { rows } = await client.query<SchemaObject>(
    `select 'table' as kind, quote_ident(relname) as name from pg_class where relkind = 'r' and relnamespace = $1::regnamespace
     union all
     select 'function', format('%I(%s)', proname, pg_get_function_identity_arguments(oid)) from pg_proc
     where pronamespace = $1::regnamespace`,
    [schema],
  )
  return rows
}
