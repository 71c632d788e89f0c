/** Counts downloads by repository and path, up to a maximum number of paths. Counting takes at most two look-ups. */
export interface DownloadCount {
  scope: string
  path: string
  /** 0: clients only made sure that their copy is the current one. */
  count: number
  /** Set only while the registry records who downloads. */
  by?: Downloader | undefined
}

export interface Downloader {
  /** '' without a log-in. */
  user: string
  address: string
  /** The time of the last download, in milliseconds since 1970. Older nodes, and those that do not know the time, report none. */
  atMs?: number | undefined
}

/** Stands for the paths that did not fit: any file of the repository may have been used. Its count is 0, and no file has this path. */
export const UNCOUNTED_PATHS = ''

interface PathCount {
  count: number
  /** 0: not known. */
  atMs: number
}

export class DownloadTally {
  readonly #maxPaths: number
  readonly #scopes = new Map<string, Map<string, PathCount>>()
  /** Counts that `report` has taken, and whose receiver has not answered yet. */
  readonly #reporting = new Set<DownloadTally>()
  #paths = 0

  constructor(maxPaths: number) {
    this.#maxPaths = maxPaths
  }

  /** The number of paths that are counted. */
  get size(): number {
    return this.#paths
  }

  of(scope: string, path: string): number {
    return this.#scopes.get(scope)?.get(path)?.count ?? 0
  }

  /** Paths beyond the maximum leave only `UNCOUNTED_PATHS`, for which each repository always has room. */
  add(scope: string, file: string, count = 1, by?: Downloader): void {
    // No path contains NUL.
    const path = by ? `${file}\0${by.user}\0${by.address}` : file
    let paths = this.#scopes.get(scope)
    if (!paths) {
      paths = new Map()
      this.#scopes.set(scope, paths)
    }
    const known = paths.get(path)
    const atMs = by?.atMs ?? 0
    if (known) {
      known.count += count
      known.atMs = Math.max(known.atMs, atMs)
      return
    }
    const before = paths.size
    if (this.#paths >= this.#maxPaths) paths.set(UNCOUNTED_PATHS, { count: 0, atMs: 0 })
    else paths.set(path, { count, atMs })
    this.#paths += paths.size - before
  }

  /** The arguments with which `restore` makes the same counts again. A key is a path, with the downloader and the time if they are known. */
  *entries(): Iterable<[scope: string, key: string, count: number]> {
    for (const [scope, paths] of this.#scopes)
      for (const [key, { count, atMs }] of paths) yield [scope, atMs === 0 ? key : `${key}\0${atMs}`, count]
    for (const taken of this.#reporting) yield* taken.entries()
  }

  restore(scope: string, key: string, count: number): void {
    const [, , , time] = key.split('\0')
    const { path, by } = countOf(scope, key, { count, atMs: Number(time) || 0 })
    this.add(scope, path, count, by)
  }

  /** Hands at most `most` of the counts to `send`. They stay in `entries` meanwhile, and come back if it fails. */
  async report<T>(most: number, send: (counts: readonly DownloadCount[]) => Promise<T>): Promise<T> {
    const counts = this.take(most)
    const taken = new DownloadTally(most)
    for (const { scope, path, count, by } of counts) taken.add(scope, path, count, by)
    this.#reporting.add(taken)
    try {
      return await send(counts)
    } catch (error) {
      for (const { scope, path, count, by } of counts) this.add(scope, path, count, by)
      throw error
    } finally {
      this.#reporting.delete(taken)
    }
  }

  /** Removes and returns at most `most` of the counts. */
  take(most: number): DownloadCount[] {
    const taken: DownloadCount[] = []
    for (const [scope, paths] of this.#scopes) {
      for (const [path, count] of paths) {
        if (taken.length === most) return taken
        taken.push(countOf(scope, path, count))
        paths.delete(path)
        this.#paths--
      }
      this.#scopes.delete(scope)
    }
    return taken
  }
}

function countOf(scope: string, key: string, { count, atMs }: PathCount): DownloadCount {
  const [path = '', user, address = ''] = key.split('\0')
  return user === undefined
    ? { scope, path, count }
    : { scope, path, count, by: { user, address, ...(atMs > 0 && { atMs }) } }
}
