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
}

export class DownloadTally {
  readonly #maxPaths: number
  readonly #scopes = new Map<string, Map<string, number>>()
  #paths = 0

  constructor(maxPaths: number) {
    this.#maxPaths = maxPaths
  }

  of(scope: string, path: string): number {
    return this.#scopes.get(scope)?.get(path) ?? 0
  }

  /** Paths beyond the maximum are not counted. */
  add(scope: string, file: string, count = 1, by?: Downloader): void {
    // No path contains NUL.
    const path = by ? `${file}\0${by.user}\0${by.address}` : file
    let paths = this.#scopes.get(scope)
    const known = paths?.get(path)
    if (known === undefined) {
      if (this.#paths >= this.#maxPaths) return
      this.#paths++
    }
    if (!paths) {
      paths = new Map()
      this.#scopes.set(scope, paths)
    }
    paths.set(path, (known ?? 0) + count)
  }

  *all(): Iterable<DownloadCount> {
    for (const [scope, paths] of this.#scopes) for (const [path, count] of paths) yield countOf(scope, path, count)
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

function countOf(scope: string, key: string, count: number): DownloadCount {
  const [path = '', user, address = ''] = key.split('\0')
  return user === undefined ? { scope, path, count } : { scope, path, count, by: { user, address } }
}
