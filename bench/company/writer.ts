/**
 * Writes into the data of a stopped primary, much faster than clients can. The product's own code makes the log entries, the rows and the
 * blobs, so they are those of real publishes. The writer checks no rule and reads no row: the packages that it is given must be new. The
 * primary signs the entries and runs its followers when it starts again.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import pg from 'pg'
import { append } from '../../primary/database/postgres/append.js'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { encodeChange, leafOf, SALT_BYTES } from '../../protocol/contract/log/entry.js'
import { type Change, FLEET, type Position, type Step } from '../../protocol/contract/records/changes.js'
import type { RowKey, Table, Tables } from '../../protocol/contract/records/rows.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { addedBytes, ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import type { StoreBytes } from './formats/maker.js'
import { MAKERS } from './formats/makers.js'
import { scopeOf } from './people.js'
import { FOUNDED_AT, type PlannedVersion } from './plan.js'

/** Versions, or records of the fleet, in one transaction. */
const BATCH = 250

export interface CompanyWriter {
  /** Writes users, repositories and other records of the fleet that do not exist yet. */
  configure(steps: Iterable<Step>): Promise<void>
  /** Publishes into repositories that `repositorySteps` has made. All versions of a package must go through the same writer. */
  publish(versions: Iterable<PlannedVersion>): Promise<void>
}

/** `data`: the primary's data directory. `databaseUrl`: its database, unless that is the embedded one. */
export async function writeInto(
  data: string,
  work: (writer: CompanyWriter) => Promise<void>,
  databaseUrl?: string,
): Promise<void> {
  const server = databaseUrl === undefined ? await openEmbedded(join(data, 'postgres')) : undefined
  const pool = new pg.Pool({ connectionString: server?.url ?? databaseUrl, max: 1 })
  // The server may close a connection before the pool does.
  pool.on('error', () => undefined)
  // Data that can be generated again need not survive a power cut.
  // Its blobs are as old as the company, so garbage collection must look each of them up.
  const blobs = new DiskBlobs(join(data, 'store'), { sync: async () => undefined, now: () => Date.parse(FOUNDED_AT) })
  try {
    await blobs.start()
    const client = await pool.connect()
    try {
      const { rows } = await client.query<{ epoch: string; number: string }>('select epoch, number from head')
      const head = { epoch: Number(rows[0]?.epoch), number: Number(rows[0]?.number) }
      const store: StoreBytes = (bytes, hashes) => blobs.write(singleChunk(bytes), { hashes, limit: bytes.length })
      await work(new LogWriter(client, head, store))
      // Autovacuum has seen the tables of a registry that grew over years.
      await client.query('vacuum analyze log, record')
    } finally {
      client.release()
    }
  } finally {
    await blobs.close()
    await pool.end()
    await server?.stop()
  }
}

class LogWriter implements CompanyWriter {
  readonly #client: pg.PoolClient
  readonly #store: StoreBytes
  #head: Position
  /** The rows that a later batch may replace, by the text of their keys. */
  readonly #replaceable = new Map<string, Tables[Table] | undefined>()

  constructor(client: pg.PoolClient, head: Position, store: StoreBytes) {
    this.#client = client
    this.#head = head
    this.#store = store
  }

  async configure(steps: Iterable<Step>): Promise<void> {
    for (const batch of inBatches(steps))
      await this.#append(batch.map((step) => ({ ...step, scope: FLEET, at: FOUNDED_AT, by: 'admin' })))
  }

  /** The database appends one batch while the blobs of the next one are made. */
  async publish(versions: Iterable<PlannedVersion>): Promise<void> {
    let ready: Change[] = []
    for (const batch of inBatches(versions)) {
      const [, made] = await Promise.all([this.#append(ready), Promise.all(batch.map((one) => this.#changesOf(one)))])
      ready = made.flat()
    }
    await this.#append(ready)
  }

  async #changesOf(planned: PlannedVersion): Promise<Change[]> {
    const { key, format, publisher } = planned.package.repository
    const steps = await MAKERS[format].publish(planned, this.#store)
    const stamp = { scope: scopeOf(key), at: planned.publishedAt, by: publisher }
    return steps.map((step) => Object.assign(step, stamp))
  }

  async #append(changes: readonly Change[]): Promise<void> {
    if (changes.length === 0) return
    const head = this.#head
    const get = async <T extends Table>({ text }: RowKey<T>) => this.#replaceable.get(text) as Tables[T] | undefined
    const batch = new ChangeBatch({ get })
    const usage = new Map<string, number>()
    const salts = randomBytes(changes.length * SALT_BYTES)
    const entries = []
    for (const [i, change] of changes.entries()) {
      const number = head.number + 1 + i
      const writes = await batch.add([{ change, number }])
      const bytes = await addedBytes(writes, batch)
      if (bytes !== 0) usage.set(change.scope, (usage.get(change.scope) ?? 0) + bytes)
      batch.accept(writes)
      const entry = { number, salt: salts.subarray(i * SALT_BYTES, (i + 1) * SALT_BYTES), body: encodeChange(change) }
      entries.push({ ...entry, leaf: leafOf(entry), scope: change.scope, at: change.at })
    }
    const isNew = ({ text }: RowKey) => !this.#replaceable.has(text)
    if (!(await append(this.#client, head, entries, batch.writes, usage, isNew)))
      throw new Error('somebody else writes to the database; the primary must be stopped')
    this.#head = { epoch: head.epoch, number: head.number + changes.length }
    for (const { key, value } of batch.final)
      if (key.table === 'package' || (key.table === 'tag' && key.sub === 'latest'))
        this.#replaceable.set(key.text, value)
  }
}

function* inBatches<T>(items: Iterable<T>): Generator<T[]> {
  let batch: T[] = []
  for (const item of items) {
    if (batch.push(item) < BATCH) continue
    yield batch
    batch = []
  }
  if (batch.length > 0) yield batch
}
