/**
 * Extends the Merkle tree over the log and signs checkpoints: soon after each commit, at most every 20 ms, and without delaying clients.
 * Each checkpoint goes to the primary's own disk at once (tail.ts). Then it is announced: the database stores it, and listeners get it with
 * the entries that it adds.
 *
 * An announcement costs a commit here and a sync at every node, however few entries it has. While packages pour in, announcements therefore
 * follow each other up to 200 ms apart. Changes to rights and settings, and changes that somebody waits for, are never put off.
 */

import type pg from 'pg'
import type { Checkpoint } from '../../../protocol/contract/log/checkpoint.js'
import { Frontier } from '../../../protocol/contract/log/merkle.js'
import { checkpointMs, realMs } from '../../../protocol/contract/log/signed-time.js'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { ClockCorrectionRecord } from '../../../protocol/contract/records/fleet.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PostgresLedger } from '../postgres/ledger.js'
import { CLOCK_TOLERANCE_MS } from './clock.js'
import { readWholeGroups, type ScopedLogItem } from './entries.js'
import type { SigningKeys } from './signing.js'
import { isBefore, type LogTail, type SignedEnd } from './tail.js'

const BATCH_MS = 20
/** Each entry may put off its announcement by this long, counted from the previous one. */
const DELAY_PER_ENTRY_MS = 10
const MAX_DELAY_MS = 200
/** An idle log is signed again after this time, since nodes take the time from checkpoints. */
const IDLE_MS = 15_000
const RETRY_MS = 500
const READ_PAGE = 5000

export interface SignedBatch {
  /** With their scopes, so that a feed can leave out what its node may not see. */
  items: ScopedLogItem[]
  checkpoint: Checkpoint
  note: string
  /** Notes that introduce new keys of the log, which sign from here on. */
  beginnings: readonly string[]
}

export class Signer {
  readonly #pool: pg.Pool
  readonly #keys: SigningKeys
  readonly #tail: LogTail
  readonly #metadata: Pick<Metadata, 'access'>
  readonly #now: () => string
  readonly #elapsedMs: () => number
  readonly #listeners = new Set<(batch: SignedBatch) => void>()
  readonly #onError: (error: unknown) => void
  #frontier = new Frontier()
  #epoch = 1
  /** Notes that began the epochs after the first, in order. */
  #begun: readonly string[] = []
  /** Number of key replacements that listeners have been told of. */
  #replaced = 0
  #unsigned: SignedBatch['items'] = []
  #unannounced: SignedBatch['items'] = []
  /** Entries up to this number are announced as soon as they are signed. */
  #awaited = 0
  #announcedAtMs = Number.NEGATIVE_INFINITY
  #timer: NodeJS.Timeout | undefined
  #signedAtMs = Number.NEGATIVE_INFINITY
  #idle: NodeJS.Timeout | undefined
  #work: Promise<void> = Promise.resolve()
  #closed = false
  #lastTime = ''
  #ledger: PostgresLedger | undefined
  #latest: { checkpoint: Checkpoint; note: string } | undefined

  constructor(options: {
    pool: pg.Pool
    keys: SigningKeys
    tail: LogTail
    metadata: Pick<Metadata, 'access'>
    now: () => string
    /** A monotonic clock. */
    elapsedMs?: () => number
    onError: (error: unknown) => void
  }) {
    this.#pool = options.pool
    this.#keys = options.keys
    this.#tail = options.tail
    this.#metadata = options.metadata
    this.#now = options.now
    this.#elapsedMs = options.elapsedMs ?? (() => performance.now())
    this.#onError = options.onError
  }

  get latest(): { checkpoint: Checkpoint; note: string } {
    if (!this.#latest) throw new Error('the signer has not started')
    return this.#latest
  }

  /** Notes that began the keys and epochs after the first ones, in order. */
  get beginnings(): readonly string[] {
    return [...this.#keys.publicKeys.successions.map(({ note }) => note), ...this.#begun]
  }

  onBatch(listener: (batch: SignedBatch) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Somebody waits for the entries up to this number, so their announcement is not put off. */
  hurry(number: number): void {
    this.#awaited = Math.max(this.#awaited, number)
  }

  /**
   * Continues from the last checkpoint, even if the database has lost it. Changes that were committed but not signed before
   * a crash are signed first.
   */
  async start(ledger: PostgresLedger): Promise<void> {
    const { rows } = await this.#pool.query<{ frontier: string; note: string }>(
      'select frontier, note from checkpoint order by epoch desc, number desc limit 1',
    )
    const { end } = this.#tail
    const ends = rows.map(({ frontier, note }) => ({ note, frontier: Frontier.fromJSON(JSON.parse(frontier)) }))
    for (const { note, frontier } of end ? [...ends, end] : ends) {
      const { checkpoint } = this.#keys.publicKeys.verify(note)
      if (isBefore(checkpoint, { epoch: this.#epoch, number: this.#frontier.size })) continue
      this.#frontier = frontier
      this.#epoch = checkpoint.epoch
      if (checkpoint.time > this.#lastTime) this.#lastTime = checkpoint.time
    }
    const begun = await this.#pool.query<{ note: string }>('select note from epoch order by epoch')
    this.#begun = begun.rows.map(({ note }) => note)
    ledger.onCommit((entries) => {
      for (const { number, salt, body, leaf, change } of entries) {
        this.#unsigned.push({ scope: change.scope, item: { number, salt, body }, leaf })
        if (change.scope === FLEET) this.hurry(number)
      }
      this.#schedule()
    })
    this.#ledger = ledger
    // A correction of the time is a commit, which schedules the next signing. That one must wait, or both would sign the same entries.
    const first = this.#sign()
    this.#work = first.catch(() => undefined)
    await first
    this.#idle = setInterval(() => this.#schedule(), IDLE_MS)
  }

  async close(): Promise<void> {
    this.#closed = true
    clearTimeout(this.#timer)
    clearInterval(this.#idle)
    await this.#work
  }

  #schedule(pauseMs = BATCH_MS): void {
    if (this.#timer || this.#closed) return
    const waitMs = Math.max(0, this.#signedAtMs + pauseMs - this.#elapsedMs())
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      this.#signedAtMs = this.#elapsedMs()
      this.#work = this.#work
        .then(() => this.#sign())
        .catch((error) => {
          this.#onError(error)
          this.#schedule(RETRY_MS)
        })
    }, waitMs)
  }

  /** Signs everything that was committed. */
  async #sign(): Promise<void> {
    await this.#correctTime().catch(this.#onError)
    for (let isMore = true; isMore;) {
      const items = await this.#next()
      const end = await this.#signNext(items)
      isMore = items.length >= READ_PAGE
      if (!isMore && this.#mayWait()) this.#schedule()
      else await this.#announce(end)
    }
  }

  async #signNext(items: SignedBatch['items']): Promise<SignedEnd> {
    if (items.length > 0) failpoint('before-sign')
    const frontier = this.#frontier.with(items.map(({ leaf }) => leaf))
    const checkpoint = {
      fleet: this.#keys.publicKeys.fleet,
      epoch: this.#epoch,
      number: frontier.size,
      root: frontier.root(),
      time: this.#time(),
    }
    const note = this.#keys.sign(checkpoint, new Date(realMs(checkpoint.time, this.#correction)))
    const end = { checkpoint, note, frontier }
    // Written to the local disk first, so that acknowledged changes are kept even if the database fails at this moment.
    await this.#tail
      .add(end, { items: items.map(({ item }) => item), beginnings: this.#newKeys() })
      .catch(this.#onError)
    this.#frontier = frontier
    this.#lastTime = checkpoint.time
    this.#unannounced = this.#unannounced.concat(items)
    return end
  }

  #mayWait(): boolean {
    if (this.#awaited > (this.#latest?.checkpoint.number ?? -1)) return false
    const delayMs = Math.min(MAX_DELAY_MS, this.#unannounced.length * DELAY_PER_ENTRY_MS)
    return this.#elapsedMs() < this.#announcedAtMs + delayMs
  }

  async #announce({ checkpoint, note, frontier }: SignedEnd): Promise<void> {
    const beginnings = this.#newKeys()
    this.#announcedAtMs = this.#signedAtMs
    const { rowCount } = await this.#pool.query({
      name: 'checkpoint_add',
      text: `insert into checkpoint (epoch, number, note, frontier)
             select $1::bigint, $2::bigint, $3, $4 from head where (head.epoch, head.number) >= ($1::bigint, $2::bigint)
             on conflict (epoch, number) do update set note = excluded.note`,
      values: [checkpoint.epoch, checkpoint.number, note, JSON.stringify(frontier.toJSON())],
    })
    if (rowCount === 0) void this.#ledger?.check().catch(() => undefined)
    const items = this.#unannounced.splice(0)
    if (items.length > 0) failpoint('before-feed')
    this.#latest = { checkpoint, note }
    this.#replaced += beginnings.length
    for (const listener of this.#listeners) listener({ items, checkpoint, note, beginnings })
  }

  /** Notes that introduce keys which were not announced yet. Listeners need them to verify a checkpoint. */
  #newKeys(): string[] {
    return this.#keys.publicKeys.successions.slice(this.#replaced).map(({ note }) => note)
  }

  /** Never earlier than in the last checkpoint, even if the clock was set back: a longer log with an earlier time looks like a rollback. */
  #time(): string {
    const time = new Date(checkpointMs(Date.parse(this.#now()), this.#correction)).toISOString()
    if (time < this.#lastTime) return this.#lastTime
    return time
  }

  get #correction(): ClockCorrectionRecord | undefined {
    return this.#metadata.access('clock', 'correction')
  }

  /** Writes a correction into the log if the time has gone back, and removes it when the time has overtaken the checkpoints again. */
  async #correctTime(): Promise<void> {
    const [signed, real, before] = [this.#lastTime, this.#now(), this.#correction]
    const isSetBack = Date.parse(real) < realMs(signed, before) - CLOCK_TOLERANCE_MS
    if (!isSetBack && !(before && real >= signed)) return
    const record = isSetBack ? ({ id: 'correction', signed, real } as const) : null
    const steps = [{ kind: 'access', subject: 'clock', id: 'correction', record } as const]
    await this.#ledger?.commit({ scope: FLEET, steps, by: 'cairn' })
  }

  /**
   * The entries to append to the tree: recent ones from memory, older ones from the database, a page at a time. Entries stay in memory
   * until they are announced, since the database may lose them before that.
   */
  async #next(): Promise<SignedBatch['items']> {
    const { size } = this.#frontier
    this.#unsigned = this.#unsigned.filter(({ item }) => item.number > size)
    if (this.#unsigned[0]?.item.number === size + 1) return [...this.#unsigned]
    return readWholeGroups(this.#pool, size, READ_PAGE)
  }
}
