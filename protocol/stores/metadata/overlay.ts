/** Rows as they will be after changes that are not in the log yet: their writes are applied on top of the present rows. */
import {
  compareKeys,
  isInScan,
  type RowKey,
  type RowScan,
  type Rows,
  type RowWrite,
  type Table,
  type Tables,
} from '../../contract/records/rows.js'

export class Overlay implements Rows {
  readonly #base: () => Rows
  readonly #writes: () => ReadonlyMap<string, RowWrite>

  constructor(base: () => Rows, writes: () => ReadonlyMap<string, RowWrite>) {
    this.#base = base
    this.#writes = writes
  }

  async get<T extends Table>(key: RowKey<T>): Promise<Tables[T] | undefined> {
    const writes = this.#writes()
    const own = writes.size > 0 ? writes.get(key.text) : undefined
    return own ? (own.value as Tables[T] | undefined) : this.#base().get(key)
  }

  async *scan<T extends Table>(
    table: T,
    scope: string,
    scan: RowScan,
  ): AsyncIterable<{ key: RowKey<T>; value: Tables[T] }> {
    const own = [...this.#writes().values()]
      .filter(({ key }) => key.table === table && key.scope === scope && isInScan(key, scan))
      .sort((a, b) => compareKeys(a.key, b.key))
    const before = function* (key?: RowKey) {
      for (let next = own[0]; next && (!key || compareKeys(next.key, key) <= 0); next = own[0]) {
        own.shift()
        if (next.value) yield { key: next.key as RowKey<T>, value: next.value as Tables[T] }
      }
    }
    for await (const row of this.#base().scan(table, scope, scan)) {
      const isOwn = own.some(({ key }) => compareKeys(key, row.key) === 0)
      yield* before(row.key)
      if (!isOwn) yield row
    }
    yield* before()
  }
}
