/**
 * The names of all packages that are stored, contained, needed or locked, in memory, so that a search for similar names needs no query.
 * They are read in the background after the start. A name stays after its last use has gone, and no rights are checked here: callers look
 * each name up.
 */
import type pg from 'pg'
import { byBytes } from '../../../protocol/runtime/byte-order.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { lastPartOf } from '../inventory/naming.js'
import { digestKey } from '../inventory/queueing.js'
import { charactersOf, LIKENESSES, type Likeness, likenessTo, mayResemble } from './likeness.js'

export interface ResemblingName {
  /** `packageKey`. */
  key: string
  format: string
  name: string
  likeness: Likeness
}

/** Keys in the order of their bytes. A text for each key would take three times the memory. */
interface KeyPage {
  last: string
  /** Each key between two NUL characters, which Postgres allows in no text. */
  keys: string
  /** The `charactersOf` each name. */
  characters: Int32Array
}

/** This many names take about 30 MB. */
const MOST_NAMES = 1_000_000
const PAGE_KEYS = 1000
const DIGESTS = digestKey('')

const nextKeyIn = (table: string, after: string) =>
  `(select key from ${table} where key > ${after} order by key limit 1)`
const nextKey = (after: string) => `least(${nextKeyIn('ingredient', after)}, ${nextKeyIn('lock_entry', after)})`
/** The query jumps through the indexes from one key to the next, and from the first digest of an image past the last. */
const KEYS_AFTER = `
  with recursive found(key) as (
    select ${nextKey('$1')}
    union all
    select ${nextKey(`case when starts_with(found.key, $2) then $2 || '~' else found.key end`)} from found where key is not null)
  select key from found where not starts_with(key, $2) limit ${PAGE_KEYS}`

export class UsedNames {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #pages: KeyPage[] = []
  /** The `charactersOf` each name that no page has, by its key. */
  readonly #added = new Map<string, number>()
  #reading: Promise<void> | undefined

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  /** `keys`: of rows that were just committed. */
  add(keys: readonly string[]): void {
    for (const key of keys)
      if (!this.#isFull && !this.#added.has(key) && !key.startsWith(DIGESTS) && !this.#isInPages(key))
        this.#added.set(key, charactersOfKey(key))
  }

  /** Reads the names, unless that was done. After a failure, the next call goes on where this one has stopped. */
  read(): Promise<void> {
    this.#reading ??= this.#readPages().catch((error: unknown) => {
      this.#reading = undefined
      throw error
    })
    return this.#reading
  }

  /** The closest names come first, and among those the shortest, not counting a group. `isWhole` is false if there are too many names to keep. */
  async resembling(typed: string, formats: readonly string[]): Promise<{ names: ResemblingName[]; isWhole: boolean }> {
    await this.read()
    const likenessOf = likenessTo(typed)
    const found: { one: ResemblingName; rank: number; length: number }[] = []
    for (const keys of this.#candidates(mayResemble(typed))) {
      if (pace.isDue) await pace.rest()
      for (const key of keys) {
        const space = key.indexOf(' ')
        const [format, name] = [key.slice(0, space), key.slice(space + 1)]
        const likeness = formats.includes(format) && likenessOf(name)
        if (!likeness) continue
        const one = { key, format, name, likeness }
        found.push({ one, rank: LIKENESSES.indexOf(likeness), length: lastPartOf(name).length })
      }
    }
    found.sort((a, b) => a.rank - b.rank || a.length - b.length || (a.one.key < b.one.key ? -1 : 1))
    return { names: found.map(({ one }) => one), isWhole: !this.#isFull }
  }

  get #isFull(): boolean {
    const inPages = (this.#pages.length - 1) * PAGE_KEYS + (this.#pages.at(-1)?.characters.length ?? PAGE_KEYS)
    return inPages + this.#added.size >= MOST_NAMES
  }

  /** The keys whose characters pass the test, some at a time. */
  *#candidates(isCandidate: (characters: number) => boolean): Generator<string[]> {
    for (const { keys, characters } of this.#pages)
      if (characters.some(isCandidate))
        yield keys
          .slice(1, -1)
          .split('\0')
          .filter((_, i) => isCandidate(characters[i] ?? 0))
    for (const [key, characters] of this.#added) if (isCandidate(characters)) yield [key]
  }

  async #readPages(): Promise<void> {
    for (let count = PAGE_KEYS; count === PAGE_KEYS && !this.#isFull;) {
      const { rows } = await this.#pool.query<{ key: string }>(KEYS_AFTER, [this.#pages.at(-1)?.last ?? '', DIGESTS])
      const keys = rows.map(({ key }) => key)
      const last = keys.at(-1)
      if (last === undefined) return
      this.#pages.push({ last, keys: ['', ...keys, ''].join('\0'), characters: Int32Array.from(keys, charactersOfKey) })
      for (const key of keys) this.#added.delete(key)
      count = keys.length
    }
  }

  #isInPages(key: string): boolean {
    let [low, high] = [0, this.#pages.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (byBytes(this.#pages[middle]?.last ?? key, key) < 0) low = middle + 1
      else high = middle
    }
    return this.#pages[low]?.keys.includes(`\0${key}\0`) ?? false
  }
}

function charactersOfKey(key: string): number {
  return charactersOf(key.slice(key.indexOf(' ')))
}
