/**
 * The time in which one of several primaries is active, and the fence around it.
 *
 * Every connection of the active primary to the database carries the id of its term, and is closed at once unless the database still names
 * that term. Whoever takes over writes a new term first, and then ends all connections of earlier ones. From that moment a process that was
 * replaced without noticing, because it was paused or cut off, can write nothing at all: neither changes nor checkpoints nor sessions.
 */
import { randomUUID } from 'node:crypto'
import type pg from 'pg'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { openPool, type PoolAdmission } from './postgres/pool.js'

/** What the database says about the active primary. */
export interface ActiveRow {
  /** null: none is active. */
  term: string | null
  address: string | null
  /** Grows every second while the active primary runs. */
  beat: string
  /** Whether the active primary has a connection to the database. */
  isConnected: boolean
}

const NAME = 'cairn primary '
/** Deadline for the small queries of this folder. */
const ANSWER_MS = 2_000
/** How long a connection may take to end. */
const END_MS = 5_000

export async function readActive(pool: Pick<pg.Pool, 'query'>): Promise<ActiveRow> {
  const { rows } = await pool.query<ActiveRow>({
    text: `select term, address, beat, exists (
             select from pg_stat_activity
             where datname = current_database() and application_name = '${NAME}' || term) as "isConnected"
           from active_primary`,
    query_timeout: ANSWER_MS,
  } as pg.QueryConfig)
  return rows[0] ?? { term: null, address: null, beat: '0', isConnected: false }
}

/** Whether several primaries share the database, and one of them runs. */
export async function isShared(pool: Pick<pg.Pool, 'query'>): Promise<boolean> {
  const { term, isConnected } = await readActive(pool)
  return term !== null && isConnected
}

/** Throws `invalid` if several primaries share the database, and one of them runs. */
export async function refuseIfShared(pool: Pick<pg.Pool, 'query'>): Promise<void> {
  if (await isShared(pool))
    throw new RegistryError(
      'invalid',
      'Several primaries run on this database. Start this one with their CAIRN_PRIMARIES_SECRET, or stop all of them first',
    )
}

export interface TermOptions {
  /** URL of the database. */
  url: string
  /** Host and port at which the others reach this primary. */
  address: string
  /** A clock that never goes back. */
  nowMs: () => number
}

/** After this long without an answer from the database, the active primary must assume that it was replaced. Shorter than `SILENT_MS`. */
const CERTAIN_MS = 4_000

export class Term implements PoolAdmission {
  readonly id = randomUUID()
  readonly #pool: pg.Pool
  readonly #nowMs: () => number
  readonly #lost = new AbortController()
  /** undefined: the term has not begun. */
  #certainUntilMs: number | undefined
  /** The same moment by the time of day, because the clock that never goes back stands still while a machine is suspended. */
  #certainUntilDateMs = 0

  private constructor({ url, nowMs }: TermOptions) {
    this.#nowMs = nowMs
    this.#pool = openPool({ url, connections: 2, onLost: () => this.#doubt(), admission: this })
  }

  /** Makes this process the active primary, unless the row has changed since it was read. undefined: it has. */
  static async take(before: ActiveRow, options: TermOptions): Promise<Term | undefined> {
    const term = new Term(options)
    const [takenAtMs, dateMs] = [options.nowMs(), Date.now()]
    try {
      // The term's own connection takes it, so that the others see a connection from the beginning.
      const { rowCount } = await term.#pool.query({
        text: `update active_primary set term = $1, address = $2, beat = beat + 1
               where term is not distinct from $3 and beat = $4`,
        values: [term.id, options.address, before.term, before.beat],
        query_timeout: ANSWER_MS,
      } as pg.QueryConfig)
      if (rowCount === 1) {
        term.#certainUntilMs = takenAtMs + CERTAIN_MS
        term.#certainUntilDateMs = dateMs + CERTAIN_MS
        return term
      }
    } catch (error) {
      await term.end()
      throw error
    }
    await term.end()
    return undefined
  }

  get name(): string {
    return NAME + this.id
  }

  /** Aborted once another primary is active. */
  get lost(): AbortSignal {
    return this.#lost.signal
  }

  /** No other primary can be active at this moment. */
  get isCertain(): boolean {
    return (
      !this.#lost.signal.aborted && this.#nowMs() < (this.#certainUntilMs ?? 0) && Date.now() < this.#certainUntilDateMs
    )
  }

  async admit(client: pg.ClientBase): Promise<void> {
    if (this.#certainUntilMs === undefined) return
    const { rowCount } = await client.query({
      text: 'select from active_primary where term = $1',
      values: [this.id],
      query_timeout: ANSWER_MS,
    } as pg.QueryConfig)
    if (rowCount === 1) return
    this.#lost.abort()
    throw new RegistryError('unavailable', 'Another primary is active', { retryAfter: 1, code: 'not_active' })
  }

  /** Ends the connections of earlier terms, which roll back what they have not committed. Throws if some of them remain. */
  async fence(): Promise<void> {
    const { rows } = await this.#pool.query<{ ended: boolean }>({
      text: `select pg_terminate_backend(pid, ${END_MS}) as ended from pg_stat_activity
             where datname = current_database() and application_name like '${NAME}%' and application_name <> $1`,
      values: [this.name],
    })
    if (rows.some(({ ended }) => !ended))
      throw new RegistryError('unavailable', 'Connections of the primary that was active before do not end')
  }

  /** Tells the others that this process is still there. */
  async renew(): Promise<void> {
    const [startedAtMs, dateMs] = [this.#nowMs(), Date.now()]
    const { rowCount } = await this.#pool.query({
      text: 'update active_primary set beat = beat + 1 where term = $1',
      values: [this.id],
      query_timeout: ANSWER_MS,
    } as pg.QueryConfig)
    if (rowCount !== 1) return this.#lost.abort()
    this.#certainUntilMs = startedAtMs + CERTAIN_MS
    this.#certainUntilDateMs = dateMs + CERTAIN_MS
  }

  /** Lets another primary take over at once. */
  async end(): Promise<void> {
    await this.#pool
      .query({
        text: 'update active_primary set term = null, address = null where term = $1',
        values: [this.id],
        query_timeout: ANSWER_MS,
      } as pg.QueryConfig)
      .catch(() => undefined)
    this.#lost.abort()
    await this.#pool.end()
  }

  /** A successor may have ended the connection, so the next answer of the database decides. */
  #doubt(): void {
    if (this.#certainUntilMs !== undefined) this.#certainUntilMs = Number.NEGATIVE_INFINITY
  }
}
