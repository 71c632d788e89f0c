/** Reads rows from Postgres, as they are or as they were at an earlier position of the log. */
import { setImmediate } from 'node:timers/promises'
import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import {
  isInScan,
  LARGE_ROW,
  type RowKey,
  type RowScan,
  type Rows,
  rowKey,
  type Table,
  type Tables,
} from '../../../protocol/contract/records/rows.js'
import { byBytes } from '../../../protocol/runtime/byte-order.js'
import { FEW_ROWS, pace } from '../../../protocol/runtime/reading/pace.js'
import type { RecentRows } from './recent-rows.js'

const PAGE = 1000
/** A scan that goes on beyond its reader's limit has pages that grow by this factor. */
const GROWTH = 8
/** A page ends early with the row that brings it to this size. */
const PAGE_BYTES = 2 * 1024 * 1024
/** Rows of one name that are read together with those of other names. */
const FIRST_SUBS = 50
/** Sorts after every sub, since U+10FFFF is in no version or tag. */
const LAST = '\u{10ffff}'
/** Added to a sub, this gives the next possible one, since none contains NUL. */
const FIRST = '\x01'

/** The rows of an ordered query that fit into a page. `through`: the bytes up to the end of each. */
function withinPage(query: string): string {
  return `select name, sub, value, through from (
            select *, (sum(octet_length(value)) over (order by name, sub rows unbounded preceding))::float8 as through from (${query}) as page
          ) as sized where through - octet_length(value) < ${PAGE_BYTES} order by name, sub`
}

function isFull(page: readonly StoredRow[], mostRows: number): boolean {
  return page.length === mostRows || (page.at(-1)?.through ?? 0) >= PAGE_BYTES
}

/** It has one lower bound. With a second one for the name, Postgres would walk through the index from the lower of the two. */
const SCAN_QUERY = {
  name: 'row_scan',
  text: withinPage(`select name, sub, value from record
                    where kind = $1 and scope = $2 and until is null and (name, sub) >= ($3, $4) and name <= $5
                      and ($7::text is null or strpos(value, $7) > 0)
                    order by name, sub limit $6`),
}

/** The first rows of each name, in order. */
const FIRST_SUBS_QUERY = {
  name: 'row_first_subs',
  text: `select t.at, row.* from unnest($1::text[], $2::text[], $3::text[]) with ordinality as t(k, s, n, at)
         cross join lateral (
           ${withinPage(`select name, sub, value from record
           where kind = t.k and scope = t.s and name = t.n and until is null order by kind, scope, name, sub limit ${FIRST_SUBS}`)}
         ) as row order by t.at, row.sub`,
}

/**
 * The packages that have each name in any capital letters, in order. With `=`, a planner without statistics may read the whole scope from
 * another index; only the right index gives a range in the inner order.
 */
const SPELLINGS_QUERY = {
  name: 'row_spellings',
  text: `select t.at, row.* from unnest($1::text[], $2::text[], $3::text[]) with ordinality as t(k, s, n, at)
         cross join lateral (
           select name, sub, value from record
           where kind = 'package' and scope = t.s and lower(name) between lower(t.n) and lower(t.n) and until is null order by lower(name)
         ) as row order by t.at, row.name`,
}

interface StoredRow {
  name: string
  sub: string
  value: string
  through?: number
}

type Queryable = Pick<pg.Pool, 'query'>

export class PostgresRows implements Rows {
  readonly #db: Queryable
  readonly #recent: RecentRows | undefined
  readonly #lookups = new Lookups(async (keys) => (await this.current(keys)).found)
  readonly #subs = new Lookups((keys) => this.#rowsFor(keys, FIRST_SUBS_QUERY))
  readonly #spellings = new Lookups((keys) => this.#rowsFor(keys, SPELLINGS_QUERY))

  constructor(db: Queryable, recent?: RecentRows) {
    this.#db = db
    this.#recent = recent
  }

  async get<T extends Table>(key: RowKey<T>, at?: number): Promise<Tables[T] | undefined> {
    if (at === undefined) {
      const recent = this.#recent?.get(key)
      return (recent ? recent.value : await this.#lookups.get(key)) as Tables[T] | undefined
    }
    const { rows } = await this.#db.query<{ value: string }>({
      name: 'row_get_at',
      text: `select value from record where kind = $1 and scope = $2 and name = $3 and sub = $4 and since <= $5 and (until is null or until > $5)`,
      values: [key.table, key.scope, key.name, key.sub, at],
    })
    return rows[0] && (JSON.parse(rows[0].value) as Tables[T])
  }

  /** The head of the log, and the existing rows among `keys`, by the text of the key. Both come from one query, so they belong together. */
  async current(keys: RowKey[]): Promise<{ head: Position; found: Map<string, Tables[Table]> }> {
    type Row = { epoch: string; number: string; at: string | null; value: string }
    const { rows } = await this.#db.query<Row>({
      name: 'row_current',
      // The limit never cuts anything off. It makes the planner look each key up in the index instead of joining with all of it.
      text: `select head.epoch, head.number, found.at, found.value
             from head left join lateral (
               select t.at, row.value from unnest($1::text[], $2::text[], $3::text[], $4::text[]) with ordinality as t(k, s, n, u, at)
               cross join lateral (
                 select value from record where kind = t.k and scope = t.s and name = t.n and sub = t.u and until is null limit 1
               ) as row
             ) as found on true`,
      values: [
        keys.map((key) => key.table),
        keys.map((key) => key.scope),
        keys.map((key) => key.name),
        keys.map((key) => key.sub),
      ],
    })
    const [first] = rows
    if (!first) throw new Error('the head row is missing')
    const found = new Map<string, Tables[Table]>()
    for (const { at, value } of rows) {
      const key = keys[Number(at) - 1]
      if (!key) continue
      if (value.length > LARGE_ROW && pace.isDue) await pace.rest()
      found.set(key.text, JSON.parse(value) as Tables[Table])
    }
    const head = { epoch: Number(first.epoch), number: Number(first.number) }
    this.#recent?.read(keys, found, head.number)
    return { head, found }
  }

  async *scan<T extends Table>(
    table: T,
    scope: string,
    scan: RowScan,
  ): AsyncIterable<{ key: RowKey<T>; value: Tables[T] }> {
    let count = 0
    for await (const rows of this.#pages(table, scope, scan))
      for (const { name, sub, value } of rows) {
        if ((++count > FEW_ROWS || value.length > LARGE_ROW) && pace.isDue) await pace.rest()
        const key = rowKey(table, scope, name, sub)
        if (scan.anyCase === undefined || isInScan(key, scan)) yield { key, value: JSON.parse(value) as Tables[T] }
      }
  }

  async *#pages(table: Table, scope: string, scan: RowScan): AsyncIterable<StoredRow[]> {
    if (table === 'package' && scan.anyCase !== undefined)
      return yield (await this.#spellings.get(rowKey(table, scope, scan.anyCase))) ?? []
    const { prefix = '', after } = scan
    // To continue after a name, the scan begins at its last possible sub.
    let [name, sub] = after === undefined || byBytes(after, prefix) < 0 ? [prefix, ''] : [after, LAST]
    const most = scan.name ?? prefix + LAST
    if (scan.name !== undefined) {
      const first = (await this.#subs.get(rowKey(table, scope, scan.name))) ?? []
      yield first
      if (!isFull(first, FIRST_SUBS)) return
      ;[name, sub] = [scan.name, (first.at(-1)?.sub ?? '') + FIRST]
    }
    for (let size = Math.max(1, Math.min(PAGE, scan.limit ?? PAGE)); ; size = Math.min(PAGE, GROWTH * size)) {
      const values = [table, scope, name, sub, most, size, scan.containing ?? null]
      const { rows } = await this.#db.query<StoredRow>({ ...SCAN_QUERY, values })
      yield rows
      const last = rows.at(-1)
      if (!last || !isFull(rows, size)) return
      ;[name, sub] = [last.name, last.sub + FIRST]
    }
  }

  /** The rows that a query finds for each of several names, by the text of the key without a sub. */
  async #rowsFor(asked: RowKey[], query: pg.QueryConfig): Promise<Map<string, StoredRow[]>> {
    const keys = [...new Map(asked.map((key) => [key.text, key])).values()]
    const { rows } = await this.#db.query<StoredRow & { at: string }>({
      ...query,
      values: [keys.map((key) => key.table), keys.map((key) => key.scope), keys.map((key) => key.name)],
    })
    const found = new Map<string, StoredRow[]>()
    for (const row of rows) {
      const { text = '' } = keys[Number(row.at) - 1] ?? {}
      const known = found.get(text)
      if (known) known.push(row)
      else found.set(text, [row])
    }
    return found
  }
}

const MAX_KEYS = 256

interface PendingLookup<Value> {
  key: RowKey
  resolve(value: Value | undefined): void
  reject(error: unknown): void
}

/**
 * Looks up rows by key. Lookups that arrive together, or while a query runs, are combined in the next one, since a round trip costs more than
 * a row. A query never answers a lookup that came after its start, so no result is older than its request.
 */
class Lookups<Value> {
  readonly #read: (keys: RowKey[]) => Promise<Map<string, Value>>
  #waiting: PendingLookup<Value>[] = []
  #running = false

  constructor(read: (keys: RowKey[]) => Promise<Map<string, Value>>) {
    this.#read = read
  }

  get(key: RowKey): Promise<Value | undefined> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ key, resolve, reject })
      if (!this.#running) void this.#run()
    })
  }

  /** Never rejects: errors go to the waiting lookups. */
  async #run(): Promise<void> {
    this.#running = true
    while (this.#waiting.length > 0) {
      // All requests that are served in this turn of the event loop add their keys first.
      await setImmediate()
      const taken = this.#waiting.splice(0, MAX_KEYS)
      try {
        const found = await this.#read(taken.map(({ key }) => key))
        for (const { key, resolve } of taken) resolve(found.get(key.text))
      } catch (error) {
        for (const { reject } of taken) reject(error)
      }
    }
    this.#running = false
  }
}
