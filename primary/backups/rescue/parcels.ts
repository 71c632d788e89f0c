/**
 * Divides the tables of the database that do not follow from the log into parcels that change independently: one for each user, provider,
 * credential, webhook, node or schedule. Columns that only record use, such as when a passkey was last used, are reset, so that use alone changes no parcel.
 * losses.ts lists the other tables.
 */
import { createHash } from 'node:crypto'
import type pg from 'pg'
import { JobTable } from '../../jobs/job-table.js'
import { nextRun } from '../../jobs/timing.js'

type Queryable = Pick<pg.Pool, 'query'>

interface Part {
  table: string
  /** The column or expression that says which parcel a row belongs to. Nodes can read its value. */
  by: string
  /** Columns that are reset, with their initial values. */
  reset?: Record<string, unknown>
  /** A condition for the rows that are written back, if they refer to another parcel, which may be lost. */
  where?: string
}

/** A parcel's rows, by table, as Postgres writes them in JSON. */
export type Parcel = Record<string, unknown[]>

/** A place behind every entry of the log: a webhook that a rescue brings back receives what happens from then on. */
const AT_THE_END = { epoch: Number.MAX_SAFE_INTEGER, number: Number.MAX_SAFE_INTEGER }

/** Marks a schedule whose next run is planned when it is written back. */
const UNPLANNED = new Date(0).toISOString()

/** Tables by kind of parcel, in an order that satisfies foreign keys when the rows are written back. */
const KINDS: Record<string, Part[]> = {
  user: [
    { table: 'password', by: 'user_name' },
    { table: 'totp', by: 'user_name', reset: { step: 0 } },
    { table: 'recovery_code', by: 'user_name' },
    { table: 'passkey', by: 'user_name', reset: { counter: 0, used_at: null } },
    { table: 'identity', by: 'user_name', reset: { last_at: new Date(0).toISOString() } },
  ],
  provider: [{ table: 'identity_provider', by: 'key' }],
  trust: [{ table: 'trust_rule', by: 'key' }],
  upstream: [{ table: 'upstream_credential', by: 'scope' }],
  'signing-key': [{ table: 'signing_key', by: 'scope' }],
  webhook: [{ table: 'webhook', by: 'name', reset: { ...AT_THE_END, failing_since: null } }],
  subscription: [{ table: 'subscription', by: 'id' }],
  plugin: [{ table: 'plugin', by: 'name', reset: AT_THE_END }],
  'plugin-value': [
    { table: 'plugin_value', by: hashOf(`plugin || '/' || key`), where: 'plugin in (select name from plugin)' },
  ],
  schedule: [{ table: 'job_schedule', by: 'kind', reset: { next_at: UNPLANNED } }],
  'imported-access': [{ table: 'imported_access', by: hashOf('source') }],
  'import-series': [{ table: 'import_series', by: 'scope' }],
  node: [
    { table: 'node_join', by: 'id' },
    { table: 'node_policy', by: 'id' },
  ],
  'scim-group': [{ table: 'scim_group', by: 'id' }],
  'scim-user': [
    { table: 'scim_user', by: 'id' },
    { table: 'scim_member', by: 'user_id', where: 'group_id in (select id from scim_group)' },
  ],
}

export const CARRIED: readonly string[] = [...parts()].map(([, { table }]) => table)

/** A hash of the contents of each parcel, by id. The database computes it, so that only changed parcels are read. */
export async function fingerprints(db: Queryable): Promise<Map<string, string>> {
  const hashes = new Map<string, ReturnType<typeof createHash>>()
  for (const [kind, part] of parts()) {
    const { rows } = await db.query<{ id: string; hash: string }>(
      `select id, encode(sha256(convert_to(string_agg(row, ',' order by row), 'UTF8')), 'hex') as hash
       from (select ${part.by} as id, (to_jsonb(t) || $1::jsonb)::text as row from ${part.table} t) as found group by id`,
      [JSON.stringify(part.reset ?? {})],
    )
    for (const { id, hash } of rows) {
      const own = hashes.get(`${kind}/${id}`) ?? createHash('sha256')
      hashes.set(`${kind}/${id}`, own.update(`${part.table} ${hash}\n`))
    }
  }
  return new Map([...hashes].map(([id, own]) => [id, own.digest('hex')]))
}

export async function readParcel(db: Queryable, id: string): Promise<Parcel> {
  const [kind, whose] = [id.slice(0, id.indexOf('/')), id.slice(id.indexOf('/') + 1)]
  const parcel: Parcel = {}
  for (const { table, by, reset = {} } of KINDS[kind] ?? []) {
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
  parcels: ReadonlyMap<string, Parcel>,
  nowMs = Date.now(),
): Promise<string[]> {
  for (const [kind, { table, by, where = 'true' }] of parts()) {
    const own = [...parcels].filter(([id]) => id.startsWith(`${kind}/`))
    await db.query(`delete from ${table} where ${by} = any($1)`, [own.map(([id]) => id.slice(kind.length + 1))])
    const rows = own.flatMap(([, parcel]) => parcel[table] ?? [])
    await db.query(
      `insert into ${table} select * from jsonb_populate_recordset(null::${table}, $1::jsonb) where ${where}`,
      [JSON.stringify(rows)],
    )
  }
  const jobs = new JobTable(db)
  for (const schedule of await jobs.schedules())
    if (schedule.nextAt === UNPLANNED)
      await jobs.replan({ ...schedule, nextAt: new Date(nextRun(schedule, nowMs)).toISOString() })
  return [...new Set([...parcels.values()].flatMap(Object.keys))].filter((table) => !CARRIED.includes(table))
}

function hashOf(text: string): string {
  return `left(encode(sha256(convert_to(${text}, 'UTF8')), 'hex'), 32)`
}

function* parts(): Iterable<[string, Part]> {
  for (const [kind, all] of Object.entries(KINDS)) for (const part of all) yield [kind, part]
}
