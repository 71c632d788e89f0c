/**
 * Copies the log into a database, page by page, and writes the records that follow from it. Each page is checked against a checkpoint that
 * the lost primary signed. An interrupted copy continues where it ended. Entries of which only the hash is known are kept as hashes.
 */
import type { KeyObject } from 'node:crypto'
import type pg from 'pg'
import { type EpochBeginning, lastValidOf, signBeginning } from '../../../protocol/contract/log/beginning.js'
import type { Checkpoint } from '../../../protocol/contract/log/checkpoint.js'
import { decodeChange, type LogItem, leafOf } from '../../../protocol/contract/log/entry.js'
import { isSuccession, type LogKeys } from '../../../protocol/contract/log/keys.js'
import { Frontier } from '../../../protocol/contract/log/merkle.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { addedBytes, ChangeBatch } from '../../../protocol/stores/metadata/batch.js'
import { requiredRows } from '../../../protocol/stores/metadata/reduce.js'
import { type Appended, append } from '../postgres/append.js'
import { LONG_QUERY } from '../postgres/pool.js'
import { PostgresRows } from '../postgres/rows.js'
import { inTransaction } from '../postgres/transaction.js'
import type { SignedPart } from './tail.js'

const LEAVES = 10_000

export class RescuedLog {
  readonly #pool: pg.Pool
  readonly #keys: LogKeys
  #frontier: Frontier
  #epoch: number
  #time: string
  /** Beginnings of epochs that nodes have reported. */
  readonly #beginnings: EpochBeginning[] = []

  private constructor(pool: pg.Pool, keys: LogKeys, before: { frontier: Frontier; epoch: number; time: string }) {
    this.#pool = pool
    this.#keys = keys
    this.#frontier = before.frontier
    this.#epoch = before.epoch
    this.#time = before.time
  }

  /** Continues the log that is in the database, entries without a signature included. */
  static async open(pool: pg.Pool, keys: LogKeys): Promise<RescuedLog> {
    const { rows } = await pool.query<{ frontier: string; note: string }>(
      `select frontier, note from checkpoint where number <= (select number from head)
       order by epoch desc, number desc limit 1`,
    )
    const [row] = rows
    if (!row) return new RescuedLog(pool, keys, { frontier: new Frontier(), epoch: 1, time: '' })
    const { epoch, time } = keys.verify(row.note).checkpoint
    const frontier = await extended(pool, Frontier.fromJSON(JSON.parse(row.frontier)))
    return new RescuedLog(pool, keys, { frontier, epoch, time })
  }

  get number(): number {
    return this.#frontier.size
  }

  get epoch(): number {
    return this.#epoch
  }

  /** Number of entries of which only the hash is known. */
  async hidden(): Promise<number> {
    const text = 'select count(*) as n from log where body is null'
    const { rows } = await this.#pool.query<{ n: string }>({ text, ...LONG_QUERY })
    return Number(rows[0]?.n)
  }

  /**
   * Takes note of the epochs that a node reports, since changes that a new epoch took back must not be copied. Notes without a
   * valid signature are ignored.
   */
  know(notes: readonly string[]): void {
    for (const note of notes.filter((each) => !isSuccession(each)))
      try {
        this.#beginnings.push({ checkpoint: this.#keys.verify(note).checkpoint, note })
      } catch (error) {
        if (!(error instanceof RegistryError)) throw error
      }
  }

  /** Adds a page. Throws `corrupt`, and adds nothing, if the page does not lead from here to the root that the primary signed. */
  async take(page: SignedPart): Promise<void> {
    const checkpoint = this.#keys.verify(page.note).checkpoint
    const fresh = page.items.filter((item) => item.number > this.number && item.number <= checkpoint.number)
    const frontier = this.#extended(fresh, checkpoint)
    await inTransaction(this.#pool, async (client) => {
      await client.query('update head set epoch = $1', [checkpoint.epoch])
      await this.#append(client, fresh, checkpoint)
      await client.query(
        `insert into checkpoint (epoch, number, note, frontier) values ($1, $2, $3, $4)
         on conflict (epoch, number) do update set note = excluded.note, frontier = excluded.frontier`,
        [checkpoint.epoch, checkpoint.number, page.note, JSON.stringify(frontier.toJSON())],
      )
    })
    this.#frontier = frontier
    this.#epoch = checkpoint.epoch
    this.#time = checkpoint.time
  }

  /** The leaf hash of an entry. */
  async leaf(number: number): Promise<Uint8Array | undefined> {
    const { rows } = await this.#pool.query<{ leaf: Buffer }>('select leaf from log where number = $1', [number])
    return rows[0]?.leaf
  }

  /** Begins the next epoch at a length up to which all nodes have the same log. */
  async begin(
    client: pg.PoolClient,
    length: number,
    { key, recovery, now }: { key: KeyObject; recovery: RecoveryKey; now: string },
  ): Promise<Checkpoint> {
    const frontier = length === this.number ? this.#frontier : await extended(client, new Frontier(), length)
    const checkpoint = {
      fleet: this.#keys.fleet,
      epoch: Math.max(this.#epoch, ...this.#beginnings.map(({ checkpoint: begun }) => begun.epoch)) + 1,
      number: length,
      root: frontier.root(),
      time: now > this.#time ? now : this.#time,
    }
    for (const begun of this.#beginnings) await insertBeginning(client, begun)
    const note = signBeginning(checkpoint, key, recovery.signing)
    const { epoch, number } = checkpoint
    await insertBeginning(client, { checkpoint, note })
    await client.query('insert into checkpoint (epoch, number, note, frontier) values ($1, $2, $3, $4)', [
      epoch,
      number,
      note,
      JSON.stringify(frontier.toJSON()),
    ])
    await client.query('update head set epoch = $1', [epoch])
    return checkpoint
  }

  #extended(fresh: LogItem[], { epoch, number, root }: Checkpoint): Frontier {
    const frontier = Frontier.fromJSON(this.#frontier.toJSON())
    const kept = lastValidOf(epoch, this.#beginnings)?.checkpoint.number
    if (kept !== undefined && number > kept)
      throw new RegistryError('corrupt', `Changes beyond ${kept} of the ended epoch ${epoch} were taken back`)
    const follows = fresh[0]?.number === this.number + 1 && fresh.length === number - this.number
    for (const item of fresh) frontier.append(leafOf(item))
    if (follows && epoch >= this.#epoch && Buffer.compare(frontier.root(), root) === 0) return frontier
    throw new RegistryError('corrupt', `Changes up to ${number} do not lead to the root that the primary signed`)
  }

  async #append(client: pg.PoolClient, fresh: LogItem[], { epoch, time }: Checkpoint): Promise<void> {
    const rows = new PostgresRows(client)
    const batch = new ChangeBatch(rows)
    const entries = fresh.map((item) => entryOf(item, time))
    const changes = entries.flatMap(({ number, change }) => (change ? [{ number, change }] : []))
    const keys = changes.flatMap(({ change }) => requiredRows(change))
    batch.know(keys, (await rows.current(keys)).found)
    const usage = new Map<string, number>()
    for (const { change, number } of changes) {
      const writes = await batch.add([{ change, number }])
      usage.set(change.scope, (usage.get(change.scope) ?? 0) + (await addedBytes(writes, batch)))
      batch.accept(writes)
    }
    if (await append(client, { epoch, number: this.number }, entries, batch.writes, usage)) return
    throw new RegistryError('unavailable', 'Something else writes to this database; end that first')
  }
}

/** The frontier, extended by the entries that follow in the database, up to a length. */
async function extended(db: Pick<pg.Pool, 'query'>, frontier: Frontier, length = Number.MAX_SAFE_INTEGER) {
  for (;;) {
    const { rows } = await db.query<{ leaf: Buffer }>(
      'select leaf from log where number > $1 and number <= $2 order by number limit $3',
      [frontier.size, length, LEAVES],
    )
    for (const { leaf } of rows) frontier.append(leaf)
    if (rows.length < LEAVES) return frontier
  }
}

async function insertBeginning(client: pg.PoolClient, { checkpoint, note }: EpochBeginning): Promise<void> {
  await client.query('insert into epoch (epoch, note) values ($1, $2) on conflict do nothing', [checkpoint.epoch, note])
}

function entryOf(item: LogItem, time: string): Appended & { change: Change | undefined } {
  const leaf = leafOf(item)
  if ('leaf' in item)
    return { number: item.number, scope: '', at: time, salt: Buffer.alloc(0), leaf, body: null, change: undefined }
  const change = decodeChange(item.body)
  return { ...item, leaf, scope: change.scope, at: change.at, change }
}
