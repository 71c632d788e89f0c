/** Works through the entries of a lock file, a few at a time. */
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { LockedVersion, LockSupport } from '../../format/lock-file.js'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'
import type { LockFileContext } from './holding.js'

/** Number of versions of one request that are processed in parallel. */
const AT_ONCE = 8

/** Throws `invalid` if the repository's format has no lock files. */
export function lockSupportOf(formats: readonly Format[], { format }: RepositoryRecord): LockSupport {
  const lock = formats.find(({ name }) => name === format)?.lock
  if (lock) return lock
  throw new RegistryError('invalid', `There are no lock files of the format ${format}`, { code: 'no_lock_files' })
}

/** Yields results in the order in which they complete. Starts nothing new after the client has disconnected. */
export async function* eachLocked<F>(
  holding: LockFileContext,
  locked: readonly LockedVersion[],
  of: (holding: LockFileContext, locked: LockedVersion) => Promise<F>,
): AsyncGenerator<F, void, undefined> {
  const running = new Set<Promise<void>>()
  const done: (() => F)[] = []
  for (const one of locked) {
    if (pace.isDue) await pace.rest()
    holding.signal.throwIfAborted()
    const task = of(holding, one)
      .then(
        (found) => () => found,
        (error: unknown) => () => {
          throw error
        },
      )
      .then((settled) => {
        running.delete(task)
        done.push(settled)
      })
    running.add(task)
    if (running.size >= AT_ONCE) await Promise.race(running)
    for (const settled of done.splice(0)) yield settled()
  }
  while (running.size > 0 || done.length > 0) {
    for (const settled of done.splice(0)) yield settled()
    if (running.size > 0) await Promise.race(running)
  }
}
