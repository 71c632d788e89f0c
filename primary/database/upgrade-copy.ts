/**
 * The backup that an upgrade makes before its first migration: a copy of the tables in a schema of their own. It lies in the database so
 * that it needs no setting and every primary finds it. Tables that only grow are not copied, since they can be cut back to their length of
 * that moment; an upgrade therefore takes no longer for a large registry than for a small one.
 */

import pg from 'pg'
import type { Logger } from '../../protocol/process/observe/log.js'
import type { DeclaredState } from './declared-state.js'
import { type DatabaseShape, shapeOf } from './postgres/contents.js'
import type { BeforeUpgrade } from './postgres/migrate.js'
import { LONG_QUERY } from './postgres/pool.js'

export const COPY_SCHEMA = 'cairn_before_upgrade'
/** The copy has hashes of old passwords, and names files that garbage collection removes after some time. */
const KEPT_DAYS = 30
/** These tables hold nearly everything and only grow, or say where such a table ends. The audit trail is never shortened. */
const GROWING = ['log', 'record', 'checkpoint', 'head', 'audit', 'audit_head']
const NOT_ALLOWED = '42501'

export interface UpgradeCopy extends DatabaseShape {
  /** ISO 8601. */
  at: string
  /** The end of the log. */
  epoch: number
  number: number
  /** The migrations of the version that made the copy. */
  target: string[]
}

type Queries = Pick<pg.ClientBase, 'query'>

/** Nothing is migrated if the copy fails, unless the database forbids it altogether. */
export function copyBeforeUpgrade(declared: DeclaredState, log: Pick<Logger, 'warn'>): BeforeUpgrade {
  // Files stay where they are now.
  const notCopied = [...GROWING, ...declared.derivedTables, ...declared.placeTables]
  return async (client, target) => {
    await client.query('savepoint before_copy')
    try {
      await replaceCopy(client, target, notCopied)
      log.warn('the database is migrated for this version; `cairn downgrade` leads back')
    } catch (error) {
      if (!(error instanceof pg.DatabaseError && error.code === NOT_ALLOWED)) throw error
      await client.query('rollback to before_copy')
      log.warn('the database is migrated without a way back, because its user may not create a schema')
    }
  }
}

async function replaceCopy(client: pg.ClientBase, target: string[], notCopied: string[]): Promise<void> {
  const shape = await shapeOf(client)
  const applied = new Set(shape.migrations.map(({ name }) => name))
  // An upgrade that broke off has left tables that no version knows, so its copy stays.
  if ((await readCopy(client))?.target.some((name) => !applied.has(name))) return
  await dropCopy(client)
  await client.query(`create schema ${COPY_SCHEMA}`)
  for (const table of shape.tables
    .filter(({ name }) => !notCopied.includes(name))
    .map(({ name }) => pg.escapeIdentifier(name)))
    await client.query({ text: `create table ${COPY_SCHEMA}.${table} as table ${table}`, ...LONG_QUERY })
  await client.query(
    `create table ${COPY_SCHEMA}.upgrade as select now() as at, epoch, number, $1::json as contents from head`,
    [JSON.stringify({ ...shape, target })],
  )
}

export async function readCopy(db: Queries): Promise<UpgradeCopy | undefined> {
  const known = await db.query("select from pg_tables where schemaname = $1 and tablename = 'upgrade'", [COPY_SCHEMA])
  if (known.rowCount === 0) return undefined
  type Row = { at: Date; epoch: string; number: string; contents: DatabaseShape & { target: string[] } }
  const [row] = (await db.query<Row>(`table ${COPY_SCHEMA}.upgrade`)).rows
  return row && { ...row.contents, at: row.at.toISOString(), epoch: Number(row.epoch), number: Number(row.number) }
}

export async function dropCopy(db: Queries): Promise<void> {
  await db.query({ text: `drop schema if exists ${COPY_SCHEMA} cascade`, ...LONG_QUERY })
}

export async function dropOldCopy(db: Queries, nowMs: number): Promise<void> {
  const copy = await readCopy(db)
  if (copy && nowMs - Date.parse(copy.at) > KEPT_DAYS * 86_400_000) await dropCopy(db)
}
