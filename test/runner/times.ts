/**
 * How long each long test file took, in seconds on the clock, while others ran beside it on two cores of a 2 GHz Xeon. The times choose the
 * share of CI (share.ts), and tell a hung file from a slow one. `--record` writes them, so their commit is one whose tests have all passed.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { isLong } from './long.js'

export const TIMES_FILE = 'test/runner/times.json'
/** These tests need a Docker engine or a cluster, and run only when their folder is named: see .ci/platforms. */
export const PLATFORMS = 'platforms/'
/** A long file that has no recorded time yet is taken to be among the slower ones. */
const UNKNOWN_SECONDS = 60
/** Every file gets this much, which is enough for `until` to give up first and say what it waited for. */
const LEAST_LIMIT_SECONDS = 360
const LIMIT_FACTOR = 4
const PLATFORM_LIMIT_SECONDS = 1500
/** These comparisons are usually skipped, so their recorded times say nothing. */
const PUBLIC_LIMIT_SECONDS = 2400

/** Seconds by the path of a file below `dist/test`. */
export type RecordedTimes = Readonly<Record<string, number>>

export function recordedTimes(): RecordedTimes {
  return JSON.parse(readFileSync(join(packageRoot(), TIMES_FILE), 'utf8')) as RecordedTimes
}

export function secondsOf(file: string, times: RecordedTimes): number {
  return times[file] ?? (isLong(file) ? UNKNOWN_SECONDS : 0)
}

/** After this time, a file is taken to hang. */
export function limitSecondsOf(file: string, times: RecordedTimes): number {
  if (file.startsWith(PLATFORMS)) return PLATFORM_LIMIT_SECONDS
  if (file.includes('/real-packages.')) return PUBLIC_LIMIT_SECONDS
  return LEAST_LIMIT_SECONDS + LIMIT_FACTOR * secondsOf(file, times)
}

/** Adds the times of long files to the recorded ones, and drops those of files that are not `known` any more. */
export function record(measured: RecordedTimes, known: readonly string[]): void {
  const all = { ...recordedTimes(), ...measured }
  const kept = known.filter(isLong).flatMap((file) => (all[file] === undefined ? [] : [[file, Math.ceil(all[file])]]))
  writeFileSync(join(packageRoot(), TIMES_FILE), `${JSON.stringify(Object.fromEntries(kept), null, 2)}\n`)
}
