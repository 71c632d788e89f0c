/** Reads the log as events. The log is the outbox: durable, ordered, without gaps. */
import type pg from 'pg'
import type { Metadata } from '../../protocol/ports.js'
import { type Change, FLEET, type Position } from '../../protocol/records/changes.js'
import type { RepositoryRecord } from '../../protocol/records/repositories.js'
import { changesIn, readLogPage } from '../database/log/entries.js'
import type { RegistryEvent } from './event.js'
import { eventsOf, type TranslationParts } from './translate.js'

export interface EventLogParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'head' | 'scope'>
  formats: TranslationParts['formats']
}

export interface EventPage {
  events: RegistryEvent[]
  /** Where the next page begins. */
  end: Position
}

/** Entries that are read at a time. */
const PAGE = 100

export class EventLog {
  readonly #parts: EventLogParts
  /** Webhooks that are up to date want the same page at the same time. */
  #last: { from: number; page: Promise<EventPage> } | undefined

  constructor(parts: EventLogParts) {
    this.#parts = parts
  }

  get head(): Position {
    return this.#parts.metadata.head
  }

  /**
   * The same place in the current epoch. A restored primary begins a new epoch, and may have lost the last changes of the epoch before.
   */
  async locate({ epoch, number }: Position): Promise<Position> {
    const { rows } = await this.#parts.pool.query<{ number: string }>(
      'select number from log where epoch <= $1 order by number desc limit 1',
      [epoch],
    )
    return { epoch: this.head.epoch, number: Math.min(number, Number(rows[0]?.number ?? 0)) }
  }

  /** `number`: in the current epoch. undefined: there are no changes after it. */
  async after(number: number): Promise<EventPage | undefined> {
    const { epoch, number: last } = this.head
    if (number >= last) return undefined
    if (this.#last?.from !== number) this.#last = { from: number, page: this.#read({ epoch, number }) }
    const page = await this.#last.page.catch((error: unknown) => {
      this.#last = undefined
      throw error
    })
    if (page.end.number > number) return page
    this.#last = undefined
    return undefined
  }

  async #read({ epoch, number }: Position): Promise<EventPage> {
    const { pool, metadata, formats } = this.#parts
    const parts = {
      formats,
      repository: async (scope: string) => metadata.scope(scope) ?? (await this.#removed(scope)),
      replaced: (key: string, at: number) => this.#replaced(key, at),
    }
    const { items, isFull } = await readLogPage(pool, number, PAGE)
    const read = await changesIn(items)
    const kept = isFull ? wholeRequests(read) : read
    const changes = kept.map(({ change }) => change)
    const events: RegistryEvent[] = []
    for (const [i, one] of kept.entries())
      events.push(...(await eventsOf(one.change, { epoch, number: one.number }, changes.slice(i + 1), parts)))
    const end = (kept.length < read.length ? kept.at(-1)?.number : items.at(-1)?.item.number) ?? number
    return { events, end: { epoch, number: end } }
  }

  /** A repository that was removed, by its scope. */
  async #removed(scope: string): Promise<RepositoryRecord | undefined> {
    const { rows } = await this.#parts.pool.query<{ value: string }>(
      `select value from record where kind = 'repository' and scope = $1 and until is not null and value::json ->> 'scope' = $2
       order by since desc limit 1`,
      [FLEET, scope],
    )
    return rows[0] && (JSON.parse(rows[0].value) as RepositoryRecord)
  }

  async #replaced(key: string, number: number): Promise<RepositoryRecord | undefined> {
    const { rows } = await this.#parts.pool.query<{ value: string }>(
      `select value from record where kind = 'repository' and scope = $1 and name = $2 and until = $3`,
      [FLEET, key, number],
    )
    return rows[0] && (JSON.parse(rows[0].value) as RepositoryRecord)
  }
}

/** Leaves the changes of the last moment to the next page, because a request may make several. */
function wholeRequests<T extends { change: Change }>(read: readonly T[]): readonly T[] {
  const begin = read.findIndex(({ change }) => change.at === read.at(-1)?.change.at)
  return begin > 0 ? read.slice(0, begin) : read
}
