/** Rows that have just arrived, and can be scanned without reading them back from LevelDB, which takes three times as long. */
import type { BaselineRow } from '../../protocol/contract/log/baseline.js'
import {
  isInScan,
  type RowKey,
  type RowScan,
  rowKey,
  type Table,
  type Tables,
} from '../../protocol/contract/records/rows.js'

/** Rows in their stored form and in the order of their keys, in batches. */
export type GivenRows = AsyncIterable<readonly BaselineRow[]> | Iterable<readonly BaselineRow[]>

export class RowsInMemory {
  readonly #batches: (readonly BaselineRow[])[] = []

  /** Passes the rows on, and keeps them. */
  async *keep(given: GivenRows): AsyncGenerator<readonly BaselineRow[]> {
    for await (const batch of given) {
      this.#batches.push(batch)
      yield batch
    }
  }

  async *scan<T extends Table>(
    table: T,
    scope: string,
    scan: RowScan,
  ): AsyncIterable<{ key: RowKey<T>; value: Tables[T] }> {
    const head = `${table}\0${scope}\0`
    for (const { key: text, json } of this.#batches.flat()) {
      if (!text.startsWith(head)) continue
      // Appending copies the key. A mere part of a string would keep the text of its whole batch in memory.
      const [, , name = '', sub = ''] = `${text}\0`.split('\0')
      const key = rowKey(table, scope, name, sub)
      if (isInScan(key, scan)) yield { key, value: JSON.parse(json) as Tables[T] }
    }
  }
}
