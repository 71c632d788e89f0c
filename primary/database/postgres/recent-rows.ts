/**
 * Rows that were read or written a moment ago, as they are at the newest change that this process knows. A publish reads the rows by which the
 * ledger then judges it, so the ledger seldom asks for them again. It appends only if the log still ends where this process believes, which
 * shows that no other process has changed a row.
 */
import { LRUCache } from 'lru-cache'
import type { RowKey, RowWrite, Table, Tables } from '../../../protocol/contract/records/rows.js'

type Value = Tables[Table]

const MAX_BYTES = 16 * 1024 * 1024
/** Estimate for a row without its texts and files. */
const ROW_BYTES = 1024
const FILE_BYTES = 512

interface RecentRow {
  /** Frozen, because many readers share it. undefined: there is no such row. */
  value: Value | undefined
  /** Log number at which the row was read or written. */
  number: number
}

export class RecentRows {
  /** What was read before this change may have been replaced by a write that is forgotten here. */
  #forgotten = 0
  readonly #rows = new LRUCache<string, RecentRow>({
    maxSize: MAX_BYTES,
    sizeCalculation: ({ value }) => sizeOf(value),
    dispose: ({ number }, _, reason) => {
      if (reason === 'evict') this.#forgotten = Math.max(this.#forgotten, number)
    },
  })

  get(key: RowKey): RecentRow | undefined {
    return this.#rows.get(key.text)
  }

  /** The existing rows among `keys`, by the text of the key. undefined: some are not known here. */
  all(keys: readonly RowKey[]): Map<string, Value> | undefined {
    const found = new Map<string, Value>()
    for (const { text } of keys) {
      const row = this.#rows.get(text)
      if (!row) return undefined
      if (row.value) found.set(text, row.value)
    }
    return found
  }

  /** Takes what a query has found among `keys` when the log ended at `number`. */
  read(keys: readonly RowKey[], found: ReadonlyMap<string, Value>, number: number): void {
    if (number < this.#forgotten) return
    for (const { text } of keys) if (!this.#rows.has(text)) this.#set(text, { value: found.get(text), number })
  }

  /** Takes the rows that a batch has left behind. */
  wrote(writes: readonly RowWrite[]): void {
    for (const { key, value, number } of writes) this.#set(key.text, { value, number })
  }

  /** Forgets everything, because others have written up to `number`, or because it is uncertain what was written. */
  clear(number: number): void {
    this.#rows.clear()
    this.#forgotten = Math.max(this.#forgotten, number)
  }

  #set(text: string, row: RecentRow): void {
    Object.freeze(row.value)
    if (sizeOf(row.value) < MAX_BYTES / 64) this.#rows.set(text, row)
    else {
      this.#rows.delete(text)
      this.#forgotten = Math.max(this.#forgotten, row.number)
    }
  }
}

function sizeOf(value: Value | undefined): number {
  if (!value) return ROW_BYTES
  const text = 'meta' in value ? value.meta.length : 0
  const files = 'files' in value ? value.files.length : 0
  return ROW_BYTES + text + files * FILE_BYTES
}
