/**
 * The files of a commit in the order of their paths. They lie in pages, which a long list keeps packed. Finding or changing a file unpacks
 * one page, so neither costs more in a large data set than in a small one. Pages are never changed, so a copy shares them.
 */
import { pace } from '../../protocol/runtime/reading/pace.js'
import { type PackedPage, packPage, unpackPage } from './packed-page.js'
import { blobId, type TreeFile } from './tree-file.js'

/** No page is empty. */
type FilePage = TreeFile[] | PackedPage

const PAGE_FILES = 256
/** A longer list is packed. */
export const MOST_PLAIN_FILES = 20_000

export class CommitFiles implements Iterable<TreeFile> {
  readonly #pages: FilePage[]
  #size: number

  constructor(pages: FilePage[] = [], size = 0) {
    this.#pages = pages
    this.#size = size
  }

  static ofSorted(files: readonly TreeFile[]): CommitFiles {
    const pages: FilePage[] = []
    for (let at = 0; at < files.length; at += PAGE_FILES) pages.push(files.slice(at, at + PAGE_FILES))
    return new CommitFiles(pages, files.length)
  }

  get size(): number {
    return this.#size
  }

  at(path: string): TreeFile | undefined {
    return filesIn(this.#pages[this.#pageFor(path)]).find((file) => file.path === path)
  }

  /** The files whose paths are not before `path`. */
  *from(path: string): Generator<TreeFile, undefined, undefined> {
    for (let at = this.#pageFor(path); at < this.#pages.length; at++)
      yield* filesIn(this.#pages[at]).filter((file) => file.path >= path)
  }

  [Symbol.iterator](): Iterator<TreeFile> {
    return this.from('')
  }

  hasFolder(path: string): boolean {
    return this.from(`${path}/`).next().value?.path.startsWith(`${path}/`) === true
  }

  withBlob(id: string): TreeFile | undefined {
    for (const page of this.#pages) {
      const file = (Array.isArray(page) || page.ids.includes(id)) && filesIn(page).find((one) => blobId(one) === id)
      if (file) return file
    }
    return undefined
  }

  /** Files with equal bytes repeat their id. */
  blobIds(): string[] {
    const ids: string[] = []
    for (const page of this.#pages) ids.push(...idsIn(page))
    return ids
  }

  async distinctBlobIds(): Promise<string[]> {
    const ids = new Set<string>()
    for (const page of this.#pages) {
      if (pace.isDue) await pace.rest()
      for (const id of idsIn(page)) ids.add(id)
    }
    return [...ids]
  }

  copy(): CommitFiles {
    return new CommitFiles([...this.#pages], this.#size)
  }

  /** Adds or replaces a file. The list must be a new one, or a copy. */
  set(file: TreeFile): void {
    this.#replace(file.path, [file])
  }

  /** Returns whether there was such a file. The list must be a new one, or a copy. */
  delete(path: string): boolean {
    return this.#replace(path, [])
  }

  /** The paths at which the lists have different bytes, or only one of them has a file. */
  async differencesFrom(other: CommitFiles): Promise<string[]> {
    const [own, others] = [await this.#idsBeyond(other), await other.#idsBeyond(this)]
    const changed = [...own.keys()].filter((path) => own.get(path) !== others.get(path))
    return [...changed, ...[...others.keys()].filter((path) => !own.has(path))]
  }

  async packed(): Promise<PackedPage[]> {
    const pages: PackedPage[] = []
    for (const page of this.#pages) {
      if (pace.isDue) await pace.rest()
      pages.push(Array.isArray(page) ? packPage(page) : page)
    }
    return pages
  }

  /** The ids of the blobs by path, on the pages that the other list does not share. */
  async #idsBeyond(other: CommitFiles): Promise<Map<string, string>> {
    const theirs = new Map(other.#pages.map((page) => [firstOf(page), page]))
    const ids = new Map<string, string>()
    for (const page of this.#pages) {
      if (pace.isDue) await pace.rest()
      if (!isSame(page, theirs.get(firstOf(page)))) for (const file of filesIn(page)) ids.set(file.path, blobId(file))
    }
    return ids
  }

  #replace(path: string, by: TreeFile[]): boolean {
    const place = this.#pageFor(path)
    const before = filesIn(this.#pages[place])
    const earlier = countWhile(before, (file) => file.path < path)
    const isReplaced = before[earlier]?.path === path
    const files = before.toSpliced(earlier, Number(isReplaced), ...by)
    this.#size += files.length - before.length
    const pages: FilePage[] = files.length === 0 ? [] : [files]
    if (files.length >= 2 * PAGE_FILES) {
      // Lists mostly arrive in order, so the first half is seldom needed again.
      const half = files.splice(0, PAGE_FILES)
      pages.unshift(this.#size > MOST_PLAIN_FILES ? packPage(half) : half)
    }
    this.#pages.splice(place, 1, ...pages)
    return isReplaced
  }

  #pageFor(path: string): number {
    return Math.max(0, countWhile(this.#pages, (page) => firstOf(page) <= path) - 1)
  }
}

/** Clients work through a list in order, so the next file is mostly on the same page. */
let unpacked: { page: PackedPage; files: TreeFile[] } | undefined

function filesIn(page: FilePage = []): TreeFile[] {
  if (Array.isArray(page)) return page
  if (unpacked?.page !== page) unpacked = { page, files: unpackPage(page) }
  return unpacked.files
}

function idsIn(page: FilePage): string[] {
  return Array.isArray(page) ? page.map(blobId) : page.ids.split(' ')
}

function firstOf(page: FilePage): string {
  return Array.isArray(page) ? (page[0]?.path ?? '') : page.first
}

function isSame(one: FilePage, other: FilePage = []): boolean {
  if (Array.isArray(one) || Array.isArray(other)) return one === other
  return one.rows === other.rows && one.ids === other.ids
}

/** A binary search: the number of items at the beginning for which `holds` is true. It must be false for all others. */
function countWhile<T>(items: readonly T[], holds: (item: T) => boolean): number {
  let [low, high] = [0, items.length]
  while (low < high) {
    const middle = (low + high) >> 1
    const item = items[middle]
    if (item !== undefined && holds(item)) low = middle + 1
    else high = middle
  }
  return low
}
