/**
 * Keeps one kind of list of very large packages, their versions or their tags, in memory for a short time. A page about such a package asks
 * several questions, and each would read thousands of rows. A kept list is used only while the package's row is the same, so it is as
 * current as a list that is read again. A small package costs nothing extra.
 *
 * A single version counts as such a list if its entry is very long, like that of a commit with thousands of files.
 */
import { LRUCache } from 'lru-cache'
import { type Rows, rowKey } from '../../contract/records/rows.js'
import type { ChangeClock } from './change-clock.js'

/** A list with more rows than this is large. */
const LARGE_LIST = 1000
/** In characters. A single version with a longer entry is large, too. */
const LONG_ENTRY = 256 * 1024
const KEPT_MS = 60_000

export interface LargeListsParts<List> {
  rows: () => Rows
  /** Pending changes and replaced rows can change a list without its package's row. */
  clock: Pick<ChangeClock, 'now' | 'hasChanged'>
  /** An estimate of the memory that a list takes. */
  bytesOf: (list: List) => number
  mostBytes: number
}

/** Takes the number of rows so far, and for a single version the length of its entry. */
export type IsListStopped = (rows: number, characters?: number) => boolean

/** Reads a list, and gives up if `isStopped` returns true. Its result is then ignored. */
export type ReadList<List> = (isStopped: IsListStopped) => Promise<List>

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

  /** Callers share the list, and must not change it. `sub` tells several lists of one package apart. */
  async get(scope: string, name: string, read: ReadList<List>, sub = ''): Promise<List> {
    const { rows, clock, bytesOf, mostBytes } = this.#parts
    const key = `${scope}\0${name}\0${sub}`
    const known = this.#kept?.get(key)
    if (!known) {
      let isLarge = false
      const list = await read((count, characters = 0) => (isLarge ||= count > LARGE_LIST || characters > LONG_ENTRY))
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
