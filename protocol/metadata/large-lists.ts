/**
 * Keeps one kind of list of very large packages, their versions or their tags, in memory for a short time. A page about such a package asks
 * several questions, and each would read thousands of rows. A kept list is used only while the package's row is the same, so it is as
 * current as a list that is read again. A small package costs nothing extra.
 */
import { LRUCache } from 'lru-cache'
import type { ChangeClock } from './change-clock.js'
import { type Rows, rowKey } from './rows.js'

/** A list with more rows than this is large. */
const LARGE_LIST = 1000
const KEPT_MS = 60_000

export interface LargeListsParts<List> {
  rows: () => Rows
  /** Pending changes and replaced rows can change a list without its package's row. */
  clock: Pick<ChangeClock, 'now' | 'hasChanged'>
  /** An estimate of the memory that a list takes. */
  bytesOf: (list: List) => number
  mostBytes: number
}

/** Reads a list. It calls `isStopped` with the number of rows so far, and gives up if that returns true. Its result is then ignored. */
export type ReadList<List> = (isStopped: (rows: number) => boolean) => Promise<List>

interface KeptList<List> {
  list: List
  /** The package's `last`, and the time of the clock, before the list was read. */
  last: number | undefined
  since: number
}

export class LargeLists<List> {
  readonly #parts: LargeListsParts<List>
  /** Made with the first large list, since most states never see one. */
  #kept: LRUCache<string, KeptList<List>> | undefined

  constructor(parts: LargeListsParts<List>) {
    this.#parts = parts
  }

  /** Callers share the list, and must not change it. */
  async get(scope: string, name: string, read: ReadList<List>): Promise<List> {
    const { rows, clock, bytesOf, mostBytes } = this.#parts
    const key = `${scope}\0${name}`
    const known = this.#kept?.get(key)
    if (!known) {
      let isLarge = false
      const list = await read((count) => (isLarge ||= count > LARGE_LIST))
      if (!isLarge) return list
    }
    // The row is read before the list, so that what is kept is never older than the row.
    const since = clock.now
    const { last } = (await rows().get(rowKey('package', scope, name))) ?? {}
    if (known && known.last === last && !clock.hasChanged(name, known.since)) return known.list
    const list = await read(() => false)
    this.#kept ??= new LRUCache({ maxSize: mostBytes, ttl: KEPT_MS, ttlAutopurge: true })
    this.#kept.set(key, { list, last, since }, { size: 1 + bytesOf(list) })
    return list
  }
}
