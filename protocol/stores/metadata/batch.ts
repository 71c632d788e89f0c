/** Applies several changes one after another to one set of rows. A refused group of changes has no effect. */

import type { Change } from '../../contract/records/changes.js'
import { isIndexSet } from '../../contract/records/packages.js'
import type { RowKey, Rows, RowWrite, Table, Tables } from '../../contract/records/rows.js'
import { type OverwriteRules, type ReadRow, reduce } from './reduce.js'

export class ChangeBatch {
  /** Rows as they are in the store, by key text. An `undefined` value means that the row is known to be absent. */
  readonly #found = new Map<string, Tables[Table] | undefined>()
  readonly #written: RowWrite[] = []
  /** The last write to each row, by key text. */
  readonly #last = new Map<string, RowWrite>()
  readonly #rows: Pick<Rows, 'get'>

  constructor(rows: Pick<Rows, 'get'>) {
    this.#rows = rows
  }

  /** Adds rows that a store fetched in advance. Requested keys without a row are known to be absent. */
  know(keys: RowKey[], found: Map<string, Tables[Table]>): void {
    for (const key of keys) {
      if (!this.#found.has(key.text)) this.#found.set(key.text, found.get(key.text))
    }
  }

  /** Returns the writes that a group of changes leads to. The batch itself changes only with `accept`. */
  async add(group: { change: Change; number: number }[], rules?: OverwriteRules): Promise<RowWrite[]> {
    const own = new Map<string, RowWrite>()
    const all: RowWrite[] = []
    const read = ((key: RowKey) => {
      const mine = own.get(key.text)
      return mine ? mine.value : this.#get(key)
    }) as ReadRow
    for (const { change, number } of group) {
      for (const write of await reduce(change, number, read, rules)) {
        own.set(write.key.text, write)
        all.push(write)
      }
    }
    return all
  }

  /** Makes a group's writes visible to the following groups. */
  accept(writes: RowWrite[]): void {
    for (const write of writes) {
      this.#last.set(write.key.text, write)
      this.#written.push(write)
    }
  }

  /** The row as it is now: after the accepted writes of this batch, or else as stored. */
  async before<T extends Table>(key: RowKey<T>): Promise<Tables[T] | undefined> {
    return (await this.#get(key)) as Tables[T] | undefined
  }

  /** Whether it is known that the store has no such row. */
  lacks({ text }: RowKey): boolean {
    return this.#found.has(text) && this.#found.get(text) === undefined
  }

  /** All writes in order. A row that was written twice occurs twice. */
  get writes(): readonly RowWrite[] {
    return this.#written
  }

  /** The last write to each row. */
  get final(): RowWrite[] {
    return [...this.#last.values()]
  }

  /** Number of rows that the store gains once the writes are applied. */
  async rowsAdded(): Promise<number> {
    let added = 0
    for (const { key, value } of this.#last.values())
      added += Number(value !== undefined) - Number((await this.#stored(key)) !== undefined)
    return added
  }

  #get(key: RowKey): Promise<Tables[Table] | undefined> | Tables[Table] | undefined {
    const written = this.#last.get(key.text)
    return written ? written.value : this.#stored(key)
  }

  #stored(key: RowKey): Promise<Tables[Table] | undefined> | Tables[Table] | undefined {
    return this.#found.has(key.text) ? this.#found.get(key.text) : this.#read(key)
  }

  async #read(key: RowKey): Promise<Tables[Table] | undefined> {
    const value = await this.#rows.get(key)
    this.#found.set(key.text, value)
    return value
  }
}

/**
 * To be called before `accept`. Number of bytes that a group of writes adds to the repository's visible files; negative if it removes some.
 */
export async function addedBytes(writes: RowWrite[], batch: ChangeBatch): Promise<number> {
  let bytes = 0
  const sizes = new Map<string, number>()
  for (const write of writes) {
    if (write.key.table !== 'file') continue
    const text = write.key.text
    const before = sizes.get(text) ?? live(await batch.before(write.key as RowKey<'file'>))
    const after = live(write.value as Tables['file'] | undefined)
    sizes.set(text, after)
    bytes += after - before
  }
  return bytes
}

/** To be called before `accept`. The files that become visible with a group of writes. */
export async function addedFiles(writes: RowWrite[], batch: ChangeBatch): Promise<Tables['file'][]> {
  const added: Tables['file'][] = []
  for (const { key, value } of writes) {
    if (key.table !== 'file') continue
    const row = value as Tables['file'] | undefined
    if (row && live(row) > 0 && live(await batch.before(key as RowKey<'file'>)) === 0) added.push(row)
  }
  return added
}

/** Indexes do not count towards quotas: a full repository must still be able to list what it holds. */
function live(row: Tables['file'] | undefined): number {
  return row && !row.removedAt && !isIndexSet(row.package) ? row.size : 0
}
