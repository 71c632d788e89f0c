/**
 * The names of all packages that are stored, contained, needed or locked, in memory, so that a search for similar names needs no query.
 * They are read at the first search. A name stays after its last use has gone, and no rights are checked here: callers look each name up.
 */
import type pg from 'pg'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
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

/** This many names take about 100 MB. */
const MOST_NAMES = 1_000_000
const DIGESTS = digestKey('')

/** The query jumps through the index from one key to the next. */
const ALL_KEYS = `
  with recursive found(key) as (
    select ''::text collate "C"
    union all
    select (select key from ingredient where key > found.key order by key limit 1) from found where key is not null)
  select key from found where key <> '' and not starts_with(key, $1) union select key from lock_entry limit $2`

export class UsedNames {
  readonly #pool: Pick<pg.Pool, 'query'>
  /** The `charactersOf` each name, by its key. */
  readonly #keys = new Map<string, number>()
  #reading: Promise<void> | undefined

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  /** `keys`: of rows that were just committed. */
  add(keys: readonly string[]): void {
    if (this.#reading) for (const key of keys) this.#add(key)
  }

  /** The closest names come first, and among those the shortest, not counting a group. `isWhole` is false if there are too many names to keep. */
  async resembling(typed: string, formats: readonly string[]): Promise<{ names: ResemblingName[]; isWhole: boolean }> {
    this.#reading ??= this.#read().catch((error: unknown) => {
      this.#reading = undefined
      throw error
    })
    await this.#reading
    const [likenessOf, isCandidate] = [likenessTo(typed), mayResemble(typed)]
    const names: ResemblingName[] = []
    for (const [key, characters] of this.#keys) {
      if (!isCandidate(characters)) continue
      if (pace.isDue) await pace.rest()
      const space = key.indexOf(' ')
      const [format, name] = [key.slice(0, space), key.slice(space + 1)]
      const likeness = formats.includes(format) && likenessOf(name)
      if (likeness) names.push({ key, format, name, likeness })
    }
    const rank = ({ likeness }: ResemblingName) => LIKENESSES.indexOf(likeness)
    names.sort(
      (a, b) => rank(a) - rank(b) || lastPartOf(a.name).length - lastPartOf(b.name).length || (a.key < b.key ? -1 : 1),
    )
    return { names, isWhole: this.#keys.size < MOST_NAMES }
  }

  async #read(): Promise<void> {
    const query = { text: ALL_KEYS, values: [DIGESTS, MOST_NAMES], ...LONG_QUERY }
    for (const { key } of (await this.#pool.query<{ key: string }>(query)).rows) {
      if (pace.isDue) await pace.rest()
      this.#add(key)
    }
  }

  #add(key: string): void {
    if (this.#keys.size < MOST_NAMES && !this.#keys.has(key) && !key.startsWith(DIGESTS))
      this.#keys.set(key, charactersOf(key.slice(key.indexOf(' '))))
  }
}
