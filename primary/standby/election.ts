/**
 * Decides which of several primaries is active. The active one renews a row in the database every second; the others watch it.
 *
 * | the active primary …                       | another one takes over |
 * |--------------------------------------------|------------------------|
 * | stops                                      | at once                |
 * | is killed, so that its connections end     | after a second         |
 * | is paused or cut off, or its machine fails | after six seconds      |
 *
 * An advisory lock would not do: a paused process keeps it for ever, and a restart of Postgres takes it away from a healthy one. Time is
 * measured by the clock of the watching process, and only while the database answers it.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import { type ActiveRow, readActive, Term } from '../database/term.js'

const RENEW_MS = 1_000
const LOOK_MS = 300
/** How long the active primary may be without a connection to the database, for instance because Postgres has restarted. */
const UNCONNECTED_MS = 1_000
const SILENT_MS = 6_000

export interface ElectionOptions {
  pool: Pick<pg.Pool, 'query'>
  /** URL of the database. */
  url: string
  /** Host and port at which the others reach this primary. */
  address: string
  /** Throws the reason why this process cannot be active at the moment. */
  check: () => Promise<void>
  /** undefined: the last attempt had none. */
  onTrouble: (error: unknown) => void
  /** Default: a clock that never goes back. */
  nowMs?: () => number
}

/** What this process has seen of the active primary, by its own clock. */
interface SeenRow {
  row: ActiveRow
  /** When the active primary last gave a sign of life. */
  changedAtMs: number
  /** Since when it has had no connection; undefined: it has one. */
  unconnectedAtMs: number | undefined
}

export class Election {
  readonly #options: ElectionOptions
  readonly #nowMs: () => number
  readonly #stop = new AbortController()
  readonly #listeners = new Set<() => void>()
  #work: Promise<void> = Promise.resolve()
  #seen: SeenRow | undefined
  #heardAtMs: number
  #term: Term | undefined
  #isWilling = false

  constructor(options: ElectionOptions) {
    this.#options = options
    this.#nowMs = options.nowMs ?? (() => performance.now())
    this.#heardAtMs = this.#nowMs()
  }

  start(): void {
    this.#work = this.#run()
  }

  /** Call this after the own term has ended. */
  async close(): Promise<void> {
    this.#stop.abort()
    this.#notifyListeners()
    await this.#work
  }

  /** The term of this process, while it is active. */
  get term(): Term | undefined {
    return this.#term?.lost.aborted ? undefined : this.#term
  }

  /** Where another primary is active, as far as this process knows. */
  get active(): { term: string; address: string } | undefined {
    const { term, address } = this.#seen?.row ?? {}
    return !this.term && term && address ? { term, address } : undefined
  }

  /** Milliseconds since a primary was last known to be active. */
  get silentMs(): number {
    return this.term?.isCertain ? 0 : this.#nowMs() - this.#heardAtMs
  }

  /** Calls `listener` whenever another primary may be active, or none. Returns a function that ends this. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Resolves when this process is active. Rejects when the signal is aborted. */
  async won(signal: AbortSignal): Promise<Term> {
    this.#isWilling = true
    for (;;) {
      signal.throwIfAborted()
      if (this.term) return this.term
      await this.changed(signal)
    }
  }

  /** Resolves at the next change, or when the signal is aborted. */
  changed(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        stop()
        signal.removeEventListener('abort', done)
        resolve()
      }
      const stop = this.onChange(done)
      signal.addEventListener('abort', done)
      if (signal.aborted) done()
    })
  }

  /** Ends the own term. This process takes part again when it calls `won`. */
  async resign(): Promise<void> {
    const term = this.#term
    await term?.end()
    if (this.#term === term) this.#term = undefined
    this.#notifyListeners()
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      const { term } = this
      const wasCertain = term?.isCertain
      try {
        await (term ? term.renew() : this.#look())
        this.#options.onTrouble(undefined)
      } catch (error) {
        this.#options.onTrouble(error)
      }
      if (term?.isCertain !== wasCertain) this.#notifyListeners()
      await delay(term?.isCertain ? RENEW_MS : LOOK_MS, undefined, { signal }).catch(() => undefined)
    }
  }

  async #look(): Promise<void> {
    const row = await readActive(this.#options.pool)
    const nowMs = this.#nowMs()
    const before = this.#seen
    const isSame = before?.row.term === row.term && before.row.beat === row.beat
    this.#seen = {
      row,
      changedAtMs: isSame ? before.changedAtMs : nowMs,
      unconnectedAtMs: row.isConnected ? undefined : ((isSame ? before.unconnectedAtMs : undefined) ?? nowMs),
    }
    if (row.term !== null && !isSame) this.#heardAtMs = nowMs
    if (before?.row.term !== row.term) this.#notifyListeners()
    if (!this.#isWilling || !this.#isFree(nowMs)) return
    await this.#options.check()
    const { url, address } = this.#options
    const term = await Term.take(row, { url, address, nowMs: this.#nowMs })
    if (!term) return
    // What belongs to this term must end before another one can begin.
    this.#isWilling = false
    this.#term = term
    term.lost.addEventListener('abort', () => this.#notifyListeners())
    this.#notifyListeners()
  }

  #isFree(nowMs: number): boolean {
    if (!this.#seen) return false
    const { row, changedAtMs, unconnectedAtMs = nowMs } = this.#seen
    const isGone = nowMs - unconnectedAtMs >= UNCONNECTED_MS
    return row.term === null || isGone || nowMs - changedAtMs >= SILENT_MS
  }

  #notifyListeners(): void {
    for (const listener of [...this.#listeners]) listener()
  }
}
