/**
 * Fills a schema of its own beside the one in use, so that a restore can be prepared while the old state stays as it is, and become
 * visible in one transaction.
 */

import { pipeline } from 'node:stream/promises'
import pg from 'pg'
import { from as copyFrom } from 'pg-copy-streams'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import type { DeclaredState } from '../../database/declared-state.js'
import {
  columnsOf,
  continueNumbers,
  type DatabaseShape,
  makeSchema,
  type TableShape,
  withClient,
} from '../../database/postgres/contents.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

export const RESTORED = 'cairn_restored'
/** Tables that have the same row several times after several incremental backups, and which of two is outdated. */
const OUTDATED: Readonly<Record<string, string>> = {
  record: `a.kind = b.kind and a.scope = b.scope and a.name = b.name and a.sub = b.sub and a.since = b.since
    and a.until is null and b.until > b.since`,
  checkpoint: 'a.epoch = b.epoch and a.number = b.number',
}

export async function withRestoredSchema<T>(url: string, use: (client: pg.Client) => Promise<T>): Promise<T> {
  return await withClient(url, async (client) => {
    await client.query(`set search_path = ${RESTORED}`)
    return await use(client)
  })
}

/** Replaces what an interrupted restore left behind. `rows`: the contents of a table. */
export async function fillRestoredSchema<Table extends TableShape>(
  url: string,
  migrations: string,
  manifest: Pick<DatabaseShape, 'migrations'> & { tables: Table[] },
  rows: (table: Table) => AsyncIterable<Uint8Array>,
): Promise<void> {
  await withClient(url, async (client) => {
    await client.query('begin')
    await client.query(`drop schema if exists ${RESTORED} cascade`)
    await client.query(`create schema ${RESTORED}`)
    await client.query(`set search_path = ${RESTORED}`)
    await makeSchema(client, migrations, manifest)
    for (const table of manifest.tables) {
      const indexes = await dropIndexes(client, table.name)
      // Migrations insert initial rows into some tables.
      await client.query(`delete from ${pg.escapeIdentifier(table.name)}`)
      await pipeline(rows(table), client.query(copyFrom(`copy ${columnsOf(table)} from stdin`)))
      await dropOutdated(client, table.name)
      for (const definition of indexes) await client.query(definition)
      failpoint('restore-table-copied')
    }
    await continueNumbers(client)
    await client.query('commit')
    await client.query('analyze')
  })
}

/** Removes what an interrupted restore left behind. */
export async function dropRestored(pool: Pick<pg.Pool, 'query'>): Promise<void> {
  await pool.query({ text: `drop schema if exists ${RESTORED} cascade`, ...LONG_QUERY })
}

/** Call this before the table is changed, because later chunks must lie behind earlier ones. */
export async function dropOutdated(client: pg.Client, table: string): Promise<void> {
  const outdated = OUTDATED[table]
  if (outdated !== undefined)
    await client.query(`delete from ${table} a using ${table} b where ${outdated} and a.ctid < b.ctid`)
}

/** Removes the indexes of a table whose rows may repeat. Returns the statements that create them again. */
async function dropIndexes(client: pg.Client, table: string): Promise<string[]> {
  if (!(table in OUTDATED)) return []
  const { rows } = await client.query<{ name: string; definition: string; key: string | null }>(
    `select i.indexrelid::regclass::text as name, pg_get_indexdef(i.indexrelid) as definition,
       (select pg_get_constraintdef(c.oid) from pg_constraint c where c.conindid = i.indexrelid) as key
     from pg_index i where i.indrelid = $1::regclass`,
    [table],
  )
  for (const { name, key } of rows)
    await client.query(key === null ? `drop index ${name}` : `alter table ${table} drop constraint ${name}`)
  return rows.map(({ name, definition, key }) =>
    key === null ? definition : `alter table ${table} add constraint ${name} ${key}`,
  )
}

/** Takes back everything after a position of the log. Passwords, tokens and settings outside of the log stay as they were backed up. */
export async function rewind(client: pg.Client, number: number): Promise<void> {
  await client.query('begin')
  await client.query('delete from log where number > $1', [number])
  await client.query('delete from checkpoint where number > $1', [number])
  await client.query('delete from record where since > $1', [number])
  await client.query('update record set until = null where until > $1', [number])
  await client.query('update head set number = $1', [number])
  // The log lacks newer copies that are sealed to the recovery key; all are made again.
  await client.query('delete from escrow')
  const { rows } = await client.query<{ scope: string; package: string; bytes: string }>(
    `select scope, value::json ->> 'package' as package, sum((value::json ->> 'size')::bigint) as bytes from record
     where kind = 'file' and until is null and value::json ->> 'removedAt' is null group by 1, 2`,
  )
  const usage = new Map<string, number>()
  for (const { scope, package: name, bytes } of rows)
    if (!isIndexSet(name)) usage.set(scope, (usage.get(scope) ?? 0) + Number(bytes))
  await client.query('delete from usage')
  await client.query('insert into usage (scope, bytes) select * from unnest($1::text[], $2::bigint[])', [
    [...usage.keys()],
    [...usage.values()],
  ])
  await client.query('commit')
}

/** A backup without blobs leaves them where they are, in a bucket for instance. `pool`: of the tables in use. */
export async function keepPlace(pool: Pick<pg.Pool, 'query'>, declared: DeclaredState): Promise<void> {
  for (const table of declared.placeTables)
    await pool.query(`insert into ${table} select * from ${RESTORED}.${table} on conflict do nothing`)
}

/** Replaces the tables in use by the restored ones. `client` must be in a transaction. */
export async function switchTables(client: pg.ClientBase, declared: DeclaredState): Promise<void> {
  // These tables belong to this installation, not to the state that is restored.
  const kept = ['audit', 'audit_head', ...declared.placeTables]
  const { rows } = await client.query<{ name: string; schema: string }>(
    `select relname::text as name, quote_ident(current_schema()) as schema from pg_class
     where relkind = 'r' and relnamespace = $1::regnamespace order by relname`,
    [RESTORED],
  )
  for (const { name, schema } of rows.filter((row) => !kept.includes(row.name))) {
    const table = pg.escapeIdentifier(name)
    await client.query(`drop table if exists ${schema}.${table} cascade`)
    await client.query(`alter table ${RESTORED}.${table} set schema ${schema}`)
  }
  failpoint('restore-tables-switched')
  // Nobody can shorten the audit trail by restoring a backup.
  await client.query(
    `insert into audit overriding system value select * from ${RESTORED}.audit
     where id > (select coalesce(max(id), 0) from audit) order by id`,
  )
  await client.query(
    `update audit_head set id = restored.id, hash = restored.hash from ${RESTORED}.audit_head restored
     where restored.id > audit_head.id`,
  )
  await client.query(`select setval(pg_get_serial_sequence('audit', 'id'), max(id)) from audit`)
  await client.query(`drop schema ${RESTORED} cascade`)
}
