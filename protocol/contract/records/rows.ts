/**
 * Rows hold the current state that results from the changes, addressed by (table, scope, name, sub). Postgres, LevelDB and memory store
 * them unchanged. Their meaning is defined once, in metadata/reduce.ts (writing) and metadata/state.ts (reading).
 */

import { byBytes } from '../../runtime/byte-order.js'
import type { FleetRecords } from './changes.js'
import type { StoredBlob } from './files.js'
import type { FileRecord, Package, VersionRecord } from './packages.js'
import type { RepositoryRecord } from './repositories.js'

export interface Tables {
  /** name = package, sub = version. A removed version remains as a tombstone, so that a `restore` can bring it back. */
  version: VersionRecord & Tombstone
  /** name = path, sub = ''. The tombstone of a removed file defines which bytes may be stored under its path again. */
  file: FileRecord & Tombstone
  /** name = package, sub = tag. */
  tag: { version: string }
  /** name = package, sub = ''. */
  package: Package
  /** name = package, sub = ''. The upstream's listing of the package. */
  listing: { blob: StoredBlob; at: string }
  /** scope = fleet, name = repository key, sub = ''. */
  repository: RepositoryRecord & Pick<FileRecord, 'number'>
  /** scope = fleet, name = kind of record, sub = id. */
  access: FleetRecords[keyof FleetRecords]
  /** name = lease, sub = ''. Number of the newest proposal accepted under the lease that is in the log. */
  returned: { number: number }
}

export interface Tombstone {
  /** ISO 8601. Set if the row's object was removed. */
  removedAt?: string
}

export type Table = keyof Tables

const TABLES: Record<Table, true> = {
  access: true,
  file: true,
  listing: true,
  package: true,
  repository: true,
  returned: true,
  tag: true,
  version: true,
}
/** In the order of the keys of their rows. */
export const TABLE_NAMES = Object.keys(TABLES).sort() as Table[]

export interface RowKey<T extends Table = Table> {
  table: T
  scope: string
  name: string
  sub: string
  /**
   * The complete key. Unambiguous, because no part can contain NUL (paths and names with NUL are refused). Sorts like (table, scope, name,
   * sub).
   */
  text: string
}

export interface RowWrite {
  key: RowKey
  /** Log number of the change that causes the write. */
  number: number
  /** undefined deletes the row. */
  value: Tables[Table] | undefined
}

export interface RowScan {
  /** Only rows with this name. */
  name?: string
  /** Only names with this prefix. */
  prefix?: string
  /** Only names after this one, in byte order. */
  after?: string
  /** Only names that differ from this one in capital letters at most. */
  anyCase?: string
  /** The number of rows after which the reader will probably stop. A store may read that many first; the scan still has all rows. */
  limit?: number
  /** The reader wants only rows whose JSON contains this text. A store may leave out the others. */
  containing?: string
}

/** The read operations that a store must provide. Scans return rows ordered by the bytes of name, then of sub. */
export interface Rows {
  get<T extends Table>(key: RowKey<T>): Promise<Tables[T] | undefined>
  scan<T extends Table>(table: T, scope: string, scan: RowScan): AsyncIterable<{ key: RowKey<T>; value: Tables[T] }>
}

export function rowKey<T extends Table>(table: T, scope: string, name: string, sub = ''): RowKey<T> {
  return { table, scope, name, sub, text: `${table}\0${scope}\0${name}\0${sub}` }
}

/** Whether a scan of the key's table and scope would return this key. */
export function isInScan({ name }: RowKey, scan: RowScan): boolean {
  return (
    (scan.name === undefined || name === scan.name) &&
    name.startsWith(scan.prefix ?? '') &&
    (scan.anyCase === undefined || name.toLowerCase() === scan.anyCase.toLowerCase()) &&
    (scan.after === undefined || byBytes(name, scan.after) > 0)
  )
}

/** Compares keys in the order of a scan. */
export function compareKeys(a: RowKey, b: RowKey): number {
  return byBytes(a.text, b.text)
}

/** In characters. A reader lets other requests have their turn between rows that are longer than this. */
export const LARGE_ROW = 16 * 1024
