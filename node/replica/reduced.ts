/** Applies changes to the rows of a replica, as database operations. */

import type { Change } from '../../protocol/contract/records/changes.js'
import type { RowKey, RowWrite } from '../../protocol/contract/records/rows.js'
import { ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import { requiredRows } from '../../protocol/stores/metadata/reduce.js'
import type { DatabaseOperation } from '../disk/disk.js'
import type { LevelRows } from './level-rows.js'

export interface Reduced {
  writes: readonly RowWrite[]
  operations: DatabaseOperation[]
  /** Number of additional rows after the changes. */
  grown: number
}

/**
 * From this number of changes on, their rows are looked up together in another thread. For fewer, the thread's round trip takes longer than
 * the lookups.
 */
const MANY = 16

/** `pending`: writes that are on their way to the database, at most one per row. */
export async function reduced(
  rows: LevelRows,
  changes: { change: Change; number: number }[],
  pending: readonly RowWrite[] = [],
): Promise<Reduced> {
  const batch = new ChangeBatch(rows)
  batch.know(
    pending.map(({ key }) => key),
    new Map(pending.flatMap(({ key, value }) => (value === undefined ? [] : [[key.text, value]]))),
  )
  if (changes.length >= MANY) {
    const keys = unique(changes.flatMap(({ change }) => requiredRows(change)))
    batch.know(keys, await rows.current(keys))
  }
  batch.accept(await batch.add(changes))
  const writes = batch.final
  return { writes, operations: rows.operations(writes), grown: await batch.rowsAdded() }
}

function unique(keys: readonly RowKey[]): RowKey[] {
  return [...new Map(keys.map((key) => [key.text, key])).values()]
}
