/**
 * Chooses long tests that fit into a time: the core (core.ts), then files that have changed since all tests last passed, then others by
 * lot. The same commit always gets the same files, so that a failure can be repeated.
 */
import { createHash } from 'node:crypto'
import { CORE_FILES } from './core.js'
import { type RecordedTimes, secondsOf } from './times.js'

export interface ShareRequest {
  /** All long files. */
  files: readonly string[]
  /** The newest change first. */
  changed: readonly string[]
  /** Decides the lot. */
  seed: string
  times: RecordedTimes
  /** The most that the files' recorded times may add up to. The core is chosen even if it takes longer. */
  seconds: number
}

export interface Share {
  core: string[]
  changed: string[]
  drawn: string[]
  /** Changed files for which the time was too short. */
  postponed: string[]
}

export function shareOf({ files, changed, seed, times, seconds }: ShareRequest): Share {
  const core = files.filter((file) => CORE_FILES.includes(file))
  let left = core.reduce((rest, file) => rest - secondsOf(file, times), seconds)
  const fits = (file: string): boolean => {
    const needed = secondsOf(file, times)
    if (needed > left) return false
    left -= needed
    return true
  }
  const others = files.filter((file) => !core.includes(file))
  const due = changed.filter((file) => others.includes(file))
  const chosen = due.filter(fits)
  const lotOf = (file: string) => createHash('sha256').update(`${seed} ${file}`).digest('hex')
  const drawn = others
    .filter((file) => !due.includes(file))
    .sort((one, other) => lotOf(one).localeCompare(lotOf(other)))
    .filter(fits)
  return { core, changed: chosen, drawn, postponed: due.filter((file) => !chosen.includes(file)) }
}
