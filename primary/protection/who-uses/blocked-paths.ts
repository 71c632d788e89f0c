/**
 * Remembers the files of versions that advisories block. A download can be recorded long after the advisory has arrived, as when a node was
 * cut off, and its user must still be warned.
 */
import type { ScopedPath } from '../../../protocol/contract/records/files.js'

const MOST_SEEN = 10_000

export class BlockedPaths {
  /** The keys of the affected packages (`packageKey`), by path. */
  readonly #keys = new Map<string, string[]>()
  /** A version that has an exception is downloaded again and again, and one check for each path and user is enough. */
  readonly #seen = new Set<string>()

  add(path: string, key: string): void {
    const keys = this.#keys.get(path) ?? []
    if (!keys.includes(key)) this.#keys.set(path, [...keys, key])
  }

  /** The keys of the packages that have a new downloader with this download. `account`: `accountKey`. */
  newlyDownloaded({ scope, path }: ScopedPath, account: string): readonly string[] {
    const keys = this.#keys.get(path)
    const download = `${scope}\0${path}\0${account}`
    if (!keys || this.#seen.has(download)) return []
    if (this.#seen.size >= MOST_SEEN) this.#seen.clear()
    this.#seen.add(download)
    return keys
  }
}
