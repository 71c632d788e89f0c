/**
 * Lets one task at a time decide about a version, so that a reviewer never approves files that are just arriving, and a validator sees
 * the files that were sent in parallel. Only the active primary writes, so locks in its memory suffice.
 */
import type { VersionKey } from '../../../protocol/contract/records/packages.js'

export class VersionLocks {
  /** The end of the last task that asked for each version. */
  readonly #last = new Map<string, Promise<unknown>>()

  /** A task queues for all its versions at once, so tasks cannot wait for each other in a circle. */
  async run<T>(scope: string, versions: readonly VersionKey[], task: () => Promise<T>): Promise<T> {
    const keys = versions.map((key) => `${scope}\0${key.package}\0${key.version}`)
    const done = Promise.all(keys.map((key) => this.#last.get(key))).then(task)
    const ended = done.catch(() => undefined)
    for (const key of keys) this.#last.set(key, ended)
    try {
      return await done
    } finally {
      for (const key of keys) if (this.#last.get(key) === ended) this.#last.delete(key)
    }
  }
}
