/**
 * Appends entries to the log and writes the records that follow from them, in one statement. Does nothing if the log has grown meanwhile.
 */
import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import type { RowKey, RowWrite } from '../../../protocol/contract/records/rows.js'
import { binaryArray, textArray } from './binary-array.js'

/** A row of the log. */
export interface Appended {
  number: number
  scope: string
  at: string
  salt: Uint8Array
  leaf: Uint8Array
  /** null: only its hash is known. */
  body: Uint8Array | null
}

const PARAMETERS = Array.from({ length: 22 }, (_, i) => `$${i + 1}`)

/**
 * `usage`: bytes by which each scope grows. `isNew`: true for keys that certainly have no row yet. Returns false if the log no longer ends at
 * `head`; nothing was written then.
 */
export async function append(
  client: pg.PoolClient,
  head: Position,
  entries: readonly Appended[],
  writes: readonly RowWrite[],
  usage: ReadonlyMap<string, number>,
  isNew: (key: RowKey) => boolean = () => false,
): Promise<boolean> {
  const { closed, opened } = spans(writes, isNew)
  const { rows } = await client.query<{ appended: boolean }>({
    name: 'append_batch',
    text: `select append_batch(${PARAMETERS.join(', ')}) as appended`,
    values: [
      head.epoch,
      head.number,
      entries.map((entry) => entry.number),
      entries.map((entry) => entry.scope),
      entries.map((entry) => entry.at),
      binaryArray(entries.map((entry) => entry.salt)),
      binaryArray(entries.map((entry) => entry.leaf)),
      binaryArray(entries.map((entry) => entry.body)),
      ...keyColumns(closed),
      closed.map((write) => write.number),
      ...keyColumns(opened),
      opened.map((write) => write.number),
      opened.map((write) => write.until),
      textArray(opened.map((write) => JSON.stringify(write.value))),
      [...usage.keys()],
      [...usage.values()],
    ],
  })
  return rows[0]?.appended === true
}

/**
 * Every row is valid for a span of log positions. The first write to a key in a batch closes the existing row; each write opens a new one,
 * which the next write to the same key closes.
 */
function spans(
  writes: readonly RowWrite[],
  isNew: (key: RowKey) => boolean,
): { closed: RowWrite[]; opened: (RowWrite & { until: number | null })[] } {
  const closed = new Map<string, RowWrite>()
  const open = new Map<string, RowWrite & { until: number | null }>()
  const opened: (RowWrite & { until: number | null })[] = []
  for (const write of writes) {
    const text = write.key.text
    const before = open.get(text)
    if (before) before.until = write.number
    if (!closed.has(text) && !isNew(write.key)) closed.set(text, write)
    open.delete(text)
    if (write.value === undefined) continue
    const row = { key: write.key, number: write.number, value: write.value, until: null }
    open.set(text, row)
    opened.push(row)
  }
  return { closed: [...closed.values()], opened }
}

function keyColumns(writes: RowWrite[]): string[][] {
  const keys = writes.map((write) => write.key)
  return [
    keys.map((key) => key.table),
    keys.map((key) => key.scope),
    keys.map((key) => key.name),
    keys.map((key) => key.sub),
  ]
}

/** Storage use of scopes within a batch of the ledger: read once, then updated with each accepted proposal. */
export class BatchUsage {
  readonly deltas = new Map<string, number>()
  readonly #before = new Map<string, number>()
  readonly #client: pg.PoolClient

  constructor(client: pg.PoolClient) {
    this.#client = client
  }

  /** Bytes that the scopes use together. */
  async of(scopes: readonly string[]): Promise<number> {
    const unknown = scopes.filter((scope) => !this.#before.has(scope))
    if (unknown.length > 0) {
      for (const scope of unknown) this.#before.set(scope, 0)
      const { rows } = await this.#client.query<{ scope: string; bytes: string }>(
        'select scope, bytes from usage where scope = any($1)',
        [unknown],
      )
      for (const { scope, bytes } of rows) this.#before.set(scope, Number(bytes))
    }
    return scopes.reduce((sum, scope) => sum + (this.#before.get(scope) ?? 0) + (this.deltas.get(scope) ?? 0), 0)
  }

  add(scope: string, bytes: number): void {
    if (bytes !== 0) this.deltas.set(scope, (this.deltas.get(scope) ?? 0) + bytes)
  }
}
