/** Reads entries of the log from Postgres. One entry can have 16 MiB, so a page is limited in bytes as well as in entries. */
import type pg from 'pg'
import { decodeChange, type LogItem } from '../../../protocol/contract/log/entry.js'
import { openGroupEnd } from '../../../protocol/contract/log/groups.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'

export interface ScopedLogItem {
  scope: string
  item: LogItem
  leaf: Uint8Array
}

export interface LogPage {
  items: ScopedLogItem[]
  /** False: no entry follows. */
  isFull: boolean
}

export interface LoggedChange {
  number: number
  change: Change
}

interface LogRow {
  number: string
  scope: string
  salt: Buffer
  leaf: Buffer
  body: Buffer | null
  /** The bytes of the page up to the end of this entry. */
  through?: number
}

type LogDatabase = Pick<pg.Pool, 'query'>

/** A page ends early with the entry that brings it to this size. */
const PAGE_BYTES = 4 * 1024 * 1024
const COLUMNS = 'number, scope, salt, leaf, body'

/** The entries after a position, in order, whatever their size. */
export async function readLog(pool: LogDatabase, after: number, limit: number): Promise<ScopedLogItem[]> {
  const { rows } = await pool.query<LogRow>({
    name: 'log_read',
    text: `select ${COLUMNS} from log where number > $1 order by number limit $2`,
    values: [after, limit],
  })
  return rows.map(itemOf)
}

/** The first entries after a position, in order. */
export async function readLogPage(pool: LogDatabase, after: number, limit: number): Promise<LogPage> {
  const { rows } = await pool.query<LogRow>({
    name: 'log_page',
    text: `select ${COLUMNS}, through from (
             select *, (sum(bytes) over (order by number rows unbounded preceding))::float8 as through from (
               select ${COLUMNS}, coalesce(octet_length(body), 0) as bytes from log
               where number > $1 order by number limit $2
             ) as page
           ) as sized where through - bytes < ${PAGE_BYTES} order by number`,
    values: [after, limit],
  })
  return { items: rows.map(itemOf), isFull: rows.length === limit || (rows.at(-1)?.through ?? 0) >= PAGE_BYTES }
}

/** Like `readLog`, but goes beyond the limit rather than end within a group of changes. */
export async function readWholeGroups(pool: LogDatabase, after: number, limit: number): Promise<ScopedLogItem[]> {
  const items = await readLog(pool, after, limit)
  const [last, end] = [after + items.length, openGroupEnd(items.map(({ item }) => item))]
  return end === undefined ? items : items.concat(await readLog(pool, last, end - last))
}

/** Leaves out the entries of which only the hash is known. */
export async function changesIn(items: readonly ScopedLogItem[]): Promise<LoggedChange[]> {
  const changes: LoggedChange[] = []
  for (const { item } of items) {
    if (pace.isDue) await pace.rest()
    if ('body' in item) changes.push({ number: item.number, change: decodeChange(item.body) })
  }
  return changes
}

function itemOf({ number: text, scope, salt, leaf, body }: LogRow): ScopedLogItem {
  const number = Number(text)
  return { scope, leaf, item: body ? { number, salt, body } : { number, leaf } }
}
