/**
 * Divides the tables that features declare as carried into parcels that change independently: one for each user, provider, credential,
 * webhook, node or schedule.
 */

import { createHash } from 'node:crypto'
import type pg from 'pg'
import type { DeclaredState } from '../../database/declared-state.js'

type Queryable = Pick<pg.Pool, 'query'>

/** A parcel's rows, by table, as Postgres writes them in JSON. */
export type Parcel = Record<string, unknown[]>

/** A hash of the contents of each parcel, by id. The database computes it, so that only changed parcels are read. */
export async function fingerprints(db: Queryable, declared: DeclaredState): Promise<Map<string, string>> {
  const hashes = new Map<string, ReturnType<typeof createHash>>()
  for (const { name: table, parcel: kind, by, reset = {} } of declared.carriedTables) {
    const { rows } = await db.query<{ id: string; hash: string }>(
      `select id, encode(sha256(convert_to(string_agg(row, ',' order by row), 'UTF8')), 'hex') as hash
       from (select ${by} as id, (to_jsonb(t) || $1::jsonb)::text as row from ${table} t) as found group by id`,
      [JSON.stringify(reset)],
    )
    for (const { id, hash } of rows) {
      const own = hashes.get(`${kind}/${id}`) ?? createHash('sha256')
      hashes.set(`${kind}/${id}`, own.update(`${table} ${hash}\n`))
    }
  }
  return new Map([...hashes].map(([id, own]) => [id, own.digest('hex')]))
}

export async function readParcel(db: Queryable, declared: DeclaredState, id: string): Promise<Parcel> {
  const [kind, whose] = [id.slice(0, id.indexOf('/')), id.slice(id.indexOf('/') + 1)]
  const parcel: Parcel = {}
  for (const { name: table, by, reset = {} } of declared.carriedTables.filter((one) => one.parcel === kind)) {
    const { rows } = await db.query<{ row: unknown }>(
      `select to_jsonb(t) || $2::jsonb as row from ${table} t where ${by} = $1`,
      [whose, JSON.stringify(reset)],
    )
    if (rows.length > 0) parcel[table] = rows.map(({ row }) => row)
  }
  return parcel
}

/** Replaces the rows of the given parcels; an empty one removes them. Tables that this version does not know are skipped; their names are returned. */
export async function writeParcels(
  db: Queryable,
  declared: DeclaredState,
  parcels: ReadonlyMap<string, Parcel>,
  nowMs = Date.now(),
): Promise<string[]> {
  const { carriedTables } = declared
  for (const { name: table, parcel: kind, by, where = 'true', afterRescue } of carriedTables) {
    const own = [...parcels].filter(([id]) => id.startsWith(`${kind}/`))
    await db.query(`delete from ${table} where ${by} = any($1)`, [own.map(([id]) => id.slice(kind.length + 1))])
    const rows = own.flatMap(([, parcel]) => parcel[table] ?? [])
    await db.query(
      `insert into ${table} select * from jsonb_populate_recordset(null::${table}, $1::jsonb) where ${where}`,
      [JSON.stringify(rows)],
    )
    await afterRescue?.(db, nowMs)
  }
  const known = new Set(carriedTables.map(({ name }) => name))
  return [...new Set([...parcels.values()].flatMap(Object.keys))].filter((table) => !known.has(table))
}
