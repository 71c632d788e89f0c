/**
 * Migrates the database to this program's schema at the start: the numbered files of migrations/, each in a transaction of its own, by one
 * process at a time, under an advisory lock. A database is refused if its applied migrations are unknown, or known with other contents.
 *
 * Migrations only grow, and a file that was released is never edited. The old program must run on the new schema: expand in one version,
 * migrate data while both run, and contract in a later one. They change no rows of the growing tables, which a downgrade only cuts back
 * (../upgrade-copy.ts).
 */
import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { LONG_QUERY, withoutLimits } from './pool.js'

const LOCK = 7_236_001
/** The table that lists the migrations of a database. */
export const MIGRATION_TABLE =
  'create table if not exists migration (name text primary key, sha256 text not null, at timestamptz not null default now())'

/** Runs in the transaction of the first migration that a used database lacks, before it. `target`: the names of all migrations. */
export type BeforeUpgrade = (client: pg.PoolClient, target: string[]) => Promise<void>

/** Throws `invalid` if a newer program has used the database, or its migrations differ from this program's. */
export async function migrate(pool: pg.Pool, folder: string, beforeUpgrade?: BeforeUpgrade): Promise<void> {
  const client = await pool.connect()
  try {
    const applied = await withMigrationLock(client, async () => {
      await client.query(MIGRATION_TABLE)
      return appliedIn(client)
    })
    const files = await filesIn(folder)
    refuseUnknown(files, applied)
    const first = applied.size > 0 ? files.find((name) => !applied.has(name)) : undefined
    for (const name of files) {
      const sql = await readFile(join(folder, name), 'utf8')
      const sha256 = createHash('sha256').update(sql).digest('hex')
      // Another process may have applied the migration in the meantime, so the list is read again under the lock.
      if (!isApplied(name, sha256, applied))
        await withMigrationLock(client, async () => {
          if (isApplied(name, sha256, await appliedIn(client))) return
          if (name === first) await beforeUpgrade?.(client, files)
          await apply(client, name, sha256, sql)
        })
    }
  } finally {
    client.release()
  }
}

/** Throws `invalid` if a newer program has used the database. */
export async function refuseNewer(pool: Pick<pg.Pool, 'query'>, folder: string): Promise<void> {
  refuseUnknown(await filesIn(folder), await appliedIn(pool))
}

async function filesIn(folder: string): Promise<string[]> {
  return (await readdir(folder)).filter((name) => /^\d{4}_\w+\.sql$/.test(name)).sort()
}

function refuseUnknown(files: readonly string[], applied: ReadonlyMap<string, string>): void {
  for (const name of applied.keys())
    if (!files.includes(name))
      throw new RegistryError(
        'invalid',
        `The database was written by a newer version of Cairn (it knows ${name}); start that version, or run its \`cairn downgrade\``,
      )
}

/**
 * Runs `work` in a transaction under a lock that all migrating processes take. The lock belongs to the transaction, which
 * works behind a pooler too.
 */
async function withMigrationLock<T>(client: pg.PoolClient, work: () => Promise<T>): Promise<T> {
  await client.query('begin')
  try {
    await client.query(withoutLimits(true))
    await client.query({ text: 'select pg_advisory_xact_lock($1)', values: [LOCK], ...LONG_QUERY })
    const result = await work()
    await client.query('commit')
    return result
  } catch (error) {
    await client.query('rollback').catch(() => undefined)
    throw error
  }
}

async function appliedIn(client: Pick<pg.Pool, 'query'>): Promise<Map<string, string>> {
  const { rows } = await client.query<{ name: string; sha256: string }>('select name, sha256 from migration')
  return new Map(rows.map(({ name, sha256 }) => [name, sha256]))
}

function isApplied(name: string, sha256: string, applied: ReadonlyMap<string, string>): boolean {
  const before = applied.get(name)
  if (before === undefined || before === sha256) return before !== undefined
  throw new RegistryError(
    'invalid',
    `Migration ${name} differs from the one this database was made with; start the version that made it`,
  )
}

async function apply(client: pg.PoolClient, name: string, sha256: string, sql: string): Promise<void> {
  await client.query({ text: sql, ...LONG_QUERY })
  await client.query('insert into migration (name, sha256) values ($1, $2)', [name, sha256])
}
