/**
 * The log in pages, as changes and as events. Recent pages are kept for some seconds, so that followers at about the same place read,
 * decode and translate each change once. A page ends with a whole request unless the request fills it.
 */
import type pg from 'pg'
import { FLEET, type Position } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { changesIn, type LoggedChange, readLogPage } from '../database/log/entries.js'
import type { RegistryEvent } from './event.js'
import { eventsOf, type TranslationParts } from './translate.js'
import { taggedManifestAt } from './version-parts.js'

export interface LogPagesParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'head' | 'scope'>
  formats: TranslationParts['formats']
}

export interface PageOfChanges {
  changes: readonly LoggedChange[]
  events(): Promise<RegistryEvent[]>
  /** Where the next page begins. */
  end: Position
}

export interface PageReader {
  readonly signal: AbortSignal
  /** Called with the number of the last change that the reader has taken in. */
  isAt(number: number): void
}

interface DecodedPage {
  after: number
  end: number
  bytes: number
  changes: readonly LoggedChange[]
  /** The events of each change, from the moment that a follower asks for them. */
  events?: Promise<RegistryEvent[][]> | undefined
}

/** Entries that are read at a time. */
const PAGE = 100
/** The kept pages are dropped when none was read for this time, which is longer than followers gather changes. */
const KEPT_MS = 10_000
const KEPT_PAGES = 50
const KEPT_BYTES = 8 * 1024 * 1024

export class LogPages {
  readonly #parts: LogPagesParts
  readonly #reading = new Map<number, Promise<DecodedPage>>()
  /** The oldest first. */
  readonly #kept = new Set<DecodedPage>()
  #keptBytes = 0
  readonly #expiry = setTimeout(() => {
    this.#kept.clear()
    this.#keptBytes = 0
  }, KEPT_MS).unref()

  constructor(parts: LogPagesParts) {
    this.#parts = parts
  }

  get head(): Position {
    return this.#parts.metadata.head
  }

  /**
   * The pages from a stored position to the present end of the log. A position of an earlier epoch first yields an empty page, which ends
   * at the same place in the current epoch.
   */
  async *from(stored: Position, reader: PageReader): AsyncIterable<PageOfChanges> {
    const { head } = this
    reader.isAt(stored.number)
    for (let at = stored; at.epoch !== head.epoch || at.number < head.number; reader.isAt(at.number)) {
      reader.signal.throwIfAborted()
      const page = await this.after(at)
      if (!page) return
      yield page
      at = page.end
    }
  }

  /** The page after a position. That of another epoch is empty, and ends at the same place in this one. undefined: nothing follows. */
  async after(position: Position): Promise<PageOfChanges | undefined> {
    const { epoch } = this.head
    if (position.epoch !== epoch) return { changes: [], events: async () => [], end: await this.#locate(position) }
    const { number } = position
    const page = [...this.#kept].find(({ after, end }) => after <= number && number < end) ?? (await this.#read(number))
    if (page.end === number) return undefined
    const passed = page.changes.filter((change) => change.number <= number).length
    const events = async () => (await this.#eventsOf(page)).slice(passed).flat()
    return { changes: page.changes.slice(passed), events, end: { epoch, number: page.end } }
  }

  /** A restored primary begins a new epoch, and may have lost the last changes of the epoch before. */
  async #locate({ epoch, number }: Position): Promise<Position> {
    const { rows } = await this.#parts.pool.query<{ number: string }>(
      'select number from log where epoch <= $1 order by number desc limit 1',
      [epoch],
    )
    return { epoch: this.head.epoch, number: Math.min(number, Number(rows[0]?.number ?? 0)) }
  }

  #read(after: number): Promise<DecodedPage> {
    const reading = this.#reading.get(after) ?? this.#decode(after).finally(() => this.#reading.delete(after))
    this.#reading.set(after, reading)
    return reading
  }

  async #decode(after: number): Promise<DecodedPage> {
    // The database may have changes that the records in memory do not show yet.
    const head = this.head.number
    const { items } = await readLogPage(this.#parts.pool, after, Math.max(0, Math.min(PAGE, head - after)))
    const last = items.at(-1)?.item.number ?? after
    const read = await changesIn(items)
    const changes = last < head ? wholeRequests(read) : read
    const end = (changes.length < read.length ? changes.at(-1)?.number : undefined) ?? last
    const bytes = items.reduce((sum, { item }) => sum + ('body' in item ? item.body.length : 0), 0)
    const page = { after, end, bytes, changes }
    this.#keep(page)
    return page
  }

  #keep(page: DecodedPage): void {
    this.#kept.add(page)
    this.#keptBytes += page.bytes
    for (const oldest of this.#kept) {
      if (this.#keptBytes <= KEPT_BYTES && this.#kept.size <= KEPT_PAGES) break
      this.#kept.delete(oldest)
      this.#keptBytes -= oldest.bytes
    }
    this.#expiry.refresh()
  }

  #eventsOf(page: DecodedPage): Promise<RegistryEvent[][]> {
    page.events ??= this.#translate(page.changes).catch((error: unknown) => {
      page.events = undefined
      throw error
    })
    return page.events
  }

  async #translate(logged: readonly LoggedChange[]): Promise<RegistryEvent[][]> {
    const { metadata, formats, pool } = this.#parts
    const parts: TranslationParts = {
      formats,
      repository: async (scope: string) => metadata.scope(scope) ?? (await this.#removed(scope)),
      replaced: (key: string, at: number) => this.#replaced(key, at),
      versionAt: (scope, key, at) => taggedManifestAt(pool, scope, key, at),
    }
    const { epoch } = this.head
    const changes = logged.map(({ change }) => change)
    const events: RegistryEvent[][] = []
    for (const [i, { change, number }] of logged.entries())
      events.push(await eventsOf(change, { epoch, number }, changes.slice(i + 1), parts))
    return events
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
function wholeRequests(read: readonly LoggedChange[]): readonly LoggedChange[] {
  const begin = read.findIndex(({ change }) => change.at === read.at(-1)?.change.at)
  return begin > 0 ? read.slice(0, begin) : read
}
