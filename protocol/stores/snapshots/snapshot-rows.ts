/**
 * The rows of all snapshots, and the blobs that they keep. The snapshot of a remote repository also has ordinary rows, for the files that
 * were fetched after it was taken. They add to its frozen rows, and never replace one.
 */

import type { Digest } from '../../contract/records/files.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { compareKeys, type RowKey, type RowScan, type Rows, type Table } from '../../contract/records/rows.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Blobs } from '../blobs/store.js'
import { DIGEST_DIGITS, FrozenRows } from './frozen-rows.js'
import { PageReader } from './pages.js'
import { isSnapshot, type SnapshotRecord } from './snapshot.js'

interface RepositoryRecords {
  scope(scope: string): RepositoryRecord | undefined
  repositories(): RepositoryRecord[]
}

export class SnapshotRows {
  readonly #metadata: RepositoryRecords
  #pages: PageReader | undefined
  #blobs: Pick<Blobs, 'open'> | undefined
  #holds: (record: RepositoryRecord) => boolean = () => true
  /** The digests that some snapshots keep, as in `shortened`. */
  #kept = { scopes: new Set<string>(), digests: new Set<number>() }

  constructor(metadata: RepositoryRecords) {
    this.#metadata = metadata
  }

  /** Blob stores need the metadata, so they are named later. `holds`: at a node, whether it may have a repository's contents. */
  readFrom(blobs: Pick<Blobs, 'open'>, holds = this.#holds): void {
    this.#blobs = blobs
    this.#holds = holds
  }

  /** undefined: the scope is that of no snapshot that this machine holds. */
  of(scope: string): FrozenRows | undefined {
    const record = this.#metadata.scope(scope)
    if (!record || !isSnapshot(record) || !this.#holds(record)) return undefined
    this.#pages ??= new PageReader()
    return new FrozenRows(record, this.#pages, () => this.#open(record))
  }

  all(): FrozenRows[] {
    return this.#metadata.repositories().flatMap(({ scope }) => this.of(scope) ?? [])
  }

  /** The rows of a store, together with those of snapshots. */
  over(rows: Rows): Rows {
    return {
      get: (key) => {
        const frozen = this.of(key.scope)
        if (!frozen) return rows.get(key)
        const found = frozen.get(key.table, key.name, key.sub)
        return frozen.record.type === 'remote' ? found.then((value) => value ?? rows.get(key)) : found
      },
      scan: <T extends Table>(table: T, scope: string, scan: RowScan) => {
        const frozen = this.of(scope)
        if (!frozen) return rows.scan(table, scope, scan)
        const found = frozen.scan(table, scan)
        return frozen.record.type === 'remote' ? merged(found, rows.scan(table, scope, scan)) : found
      },
    }
  }

  /**
   * Returns a function that says whether one of the present snapshots keeps a blob. It has very rare false positives. Throws if a snapshot
   * cannot be read, because nothing may be deleted then.
   */
  async keeper(): Promise<(digest: Digest) => boolean> {
    const all = this.all()
    const present = new Set(all.map(({ record }) => record.scope))
    if ([...this.#kept.scopes].some((scope) => !present.has(scope)))
      this.#kept = { scopes: new Set(), digests: new Set() }
    const { scopes, digests } = this.#kept
    for (const frozen of all) {
      if (scopes.has(frozen.record.scope)) continue
      for await (const digest of frozen.digests()) digests.add(shortened(digest))
      scopes.add(frozen.record.scope)
    }
    return (digest) => digests.has(shortened(digest))
  }

  async #open({ key, scope, snapshot }: SnapshotRecord): ReturnType<Blobs['open']> {
    if (!this.#blobs) throw new RegistryError('unavailable', `The snapshot ${key} cannot be read yet`)
    return this.#blobs.open(snapshot.rows, scope)
  }
}

function shortened(digest: string): number {
  return Number.parseInt(digest.slice(0, DIGEST_DIGITS), 16)
}

/** Both scans in one order. Of two rows with the same key, the frozen one counts. */
async function* merged<Row extends { key: RowKey }>(
  frozen: AsyncIterable<Row>,
  later: AsyncIterable<Row>,
): AsyncGenerator<Row, void, undefined> {
  const others = later[Symbol.asyncIterator]()
  try {
    let next = await others.next()
    for await (const row of frozen) {
      for (; !next.done && compareKeys(next.value.key, row.key) <= 0; next = await others.next())
        if (next.value.key.text !== row.key.text) yield next.value
      yield row
    }
    for (; !next.done; next = await others.next()) yield next.value
  } finally {
    await others.return?.()
  }
}
