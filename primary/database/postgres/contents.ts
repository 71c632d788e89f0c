/**
 * Copies the contents of a whole database, table by table, in Postgres' own text format, which every major version reads. A database is
 * filled in one transaction, so it has everything or nothing. Its schema comes from the migrations that the original had; newer migrations,
 * which may change rows, run at the next start of a primary.
 */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import pg from 'pg'
import { from as copyFrom, to as copyTo } from 'pg-copy-streams'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { passOnPriority } from './backend.js'
import { MIGRATION_TABLE } from './migrate.js'
import { withoutLimits } from './pool.js'
import { withLibpqSslMode } from './tls.js'

export interface TableShape {
  name: string
  /** Without generated columns. */
  columns: string[]
}

export interface DatabaseShape {
  migrations: { name: string; sha256: string }[]
  /** Referenced tables come before those that refer to them. */
  tables: TableShape[]
}

/** Fixes the format of values, whatever the server's own settings are. */
const SETTINGS =
  "set datestyle = iso; set intervalstyle = postgres; set timezone = 'UTC'; set extra_float_digits = 3; set bytea_output = hex"

/** Opens a connection that sees the database as it is now for as long as `use` runs. */
export async function withSnapshot<T>(url: string, use: (client: pg.Client) => Promise<T>): Promise<T> {
  return await withClient(url, async (client) => {
    await client.query('begin isolation level repeatable read read only')
    return await use(client)
  })
}

/** Throws `missing` if no primary has ever used the database. */
export async function shapeOf(client: pg.ClientBase): Promise<DatabaseShape> {
  if (!(await isUsed(client))) throw new RegistryError('missing', 'The database holds no primary')
  const migrations = await client.query<DatabaseShape['migrations'][number]>(
    'select name, sha256 from migration order by name',
  )
  const tables = await client.query<TableShape>(
    `select c.relname::text as name, array_agg(a.attname::text order by a.attnum) as columns
     from pg_class c join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and a.attgenerated = ''
     where c.relkind = 'r' and c.relnamespace = current_schema()::regnamespace
     group by c.oid, c.relname
     order by (select count(*) from pg_constraint f where f.conrelid = c.oid and f.contype = 'f'), c.relname`,
  )
  return { migrations: migrations.rows, tables: tables.rows }
}

export function rowsOf(client: pg.Client, table: TableShape): Readable {
  return client.query(copyTo(`copy ${columnsOf(table)} to stdout`))
}

/** Tells whether a primary has used this database. */
export async function isUsed(client: pg.ClientBase): Promise<boolean> {
  const { rows } = await client.query<{ used: boolean }>("select to_regclass('migration') is not null as used")
  return rows[0]?.used === true
}

/** The note of the newest checkpoint, which identifies the state of the log. '' before the first checkpoint. */
export async function newestCheckpoint(client: Pick<pg.Pool, 'query'>): Promise<string> {
  const { rows } = await client.query<{ note: string }>(
    'select note from checkpoint order by epoch desc, number desc limit 1',
  )
  return rows[0]?.note ?? ''
}

/**
 * Fills a database that no primary has used. `rows` gives the contents of a table in the format of `rowsOf`. Throws `invalid` if another
 * version of Cairn wrote them.
 */
export async function fillDatabase(
  url: string,
  migrations: string,
  shape: DatabaseShape,
  rows: (table: TableShape) => AsyncIterable<Uint8Array>,
): Promise<void> {
  await withClient(url, async (client) => {
    await client.query('begin')
    await makeSchema(client, migrations, shape)
    for (const table of shape.tables) {
      // Migrations insert initial rows into some tables.
      await client.query(`delete from ${pg.escapeIdentifier(table.name)}`)
      await pipeline(rows(table), client.query(copyFrom(`copy ${columnsOf(table)} from stdin`)))
    }
    await continueNumbers(client)
    await client.query('commit')
    await client.query('analyze')
  })
}

export async function makeSchema(client: pg.Client, folder: string, shape: DatabaseShape): Promise<void> {
  await client.query(MIGRATION_TABLE)
  for (const { name, sha256 } of shape.migrations) {
    const sql = await readFile(join(folder, name), 'utf8').catch(() => undefined)
    if (sql === undefined || createHash('sha256').update(sql).digest('hex') !== sha256)
      throw new RegistryError(
        'invalid',
        `The data was written by another version of Cairn (it knows ${name}); use that one`,
      )
    await client.query(sql)
  }
}

/** Sets the sequences of identity columns to the highest number in use. */
export async function continueNumbers(client: pg.Client): Promise<void> {
  const { rows } = await client.query<{ table: string; column: string }>(
    `select table_name as table, column_name as column from information_schema.columns
     where table_schema = current_schema() and is_identity = 'YES'`,
  )
  for (const { table, column } of rows)
    await client.query(
      `select setval(pg_get_serial_sequence($1, $2), max(${pg.escapeIdentifier(column)})) from ${pg.escapeIdentifier(table)}`,
      [table, column],
    )
}

export function columnsOf({ name, columns }: TableShape): string {
  return `${pg.escapeIdentifier(name)} (${columns.map((column) => pg.escapeIdentifier(column)).join(', ')})`
}

/** Closing the connection rolls back a transaction that was not committed. */
export async function withClient<T>(url: string, use: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = new pg.Client({ connectionString: withLibpqSslMode(url), keepAlive: true })
  // Queries on a lost connection fail by themselves.
  client.on('error', () => undefined)
  await client.connect()
  try {
    await passOnPriority(client)
    await client.query(SETTINGS)
    await client.query(withoutLimits(false))
    return await use(client)
  } finally {
    await client.end()
  }
}
