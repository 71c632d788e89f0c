/** Which test files the runner's arguments ask for. Files are named by their path below `dist/test`. */
import { changesSince, lastChanges, testsOf } from './changed.js'
import { isLong } from './long.js'
import { longAtOnce } from './plan.js'
import { shareOf } from './share.js'
import { PLATFORMS, recordedTimes, TIMES_FILE } from './times.js'

/** Part 1 has the quick tests. The long ones are dealt to the other parts. */
export const PARTS = 4
/** A run takes longer than its files' times suggest, since each process loads the program, and the last ones run alone. */
const USABLE = 0.85

export interface TestChoice {
  files: string[]
  /** What was chosen or left out, in sentences. */
  notes: string[]
}

const sourceOf = (file: string): string => `test/${file.replace(/js$/, 'ts')}`
const withoutPlatforms = (known: readonly string[]): string[] => known.filter((file) => !file.startsWith(PLATFORMS))

export function bySize(known: readonly string[], isAll: boolean): TestChoice {
  return { files: withoutPlatforms(known).filter((file) => isAll || !isLong(file)), notes: [] }
}

export function byWords(known: readonly string[], words: readonly string[]): TestChoice {
  const isNamed = (file: string) =>
    words.some((word) => file.includes(word) && (!file.startsWith(PLATFORMS) || word.includes('platforms')))
  return { files: known.filter(isNamed), notes: [] }
}

export function byPart(known: readonly string[], part: number): TestChoice {
  if (part === 1) return bySize(known, false)
  return { files: known.filter(isLong).filter((_, at) => at % (PARTS - 1) === part - 2), notes: [] }
}

/** The long tests that fit into `seconds` on two cores. */
export function byBudget(known: readonly string[], seconds: number): TestChoice {
  const files = known.filter(isLong)
  const { paths, commit } = lastChanges(TIMES_FILE)
  const times = recordedTimes()
  const edited = paths.flatMap((path) => files.filter((file) => sourceOf(file) === path))
  // A file without a time has not passed in a recorded run.
  const unrecorded = files.filter((file) => times[file] === undefined && !edited.includes(file))
  const { core, changed, drawn, postponed } = shareOf({
    files,
    changed: [...edited, ...unrecorded],
    seed: commit,
    times,
    seconds: seconds * USABLE * longAtOnce(2),
  })
  const notes = [
    `Of ${files.length} long test files, these run: ${core.length} that always do, ${changed.length} that are new or have changed, and ${drawn.length} by lot.`,
  ]
  if (postponed.length > 0)
    notes.push(`These are new or have changed, but do not fit into ${seconds} s: ${postponed.join(' ')}`)
  return { files: [...core, ...changed, ...drawn].sort(), notes }
}

/** Long tests only run with `isAll`, or when they have changed themselves. undefined: there is no such revision. */
export function byChange(
  known: readonly string[],
  revision: string | undefined,
  isAll: boolean,
): TestChoice | undefined {
  const change = changesSince(revision)
  if (!change) return undefined
  const { files: changed, since } = change
  const tests = testsOf(changed)
  const reached = withoutPlatforms(known).filter((file) => tests?.has(sourceOf(file)) ?? true)
  const files = reached.filter((file) => isAll || !isLong(file) || changed.includes(sourceOf(file)))
  const why = tests ? 'import one of them' : 'may read one of them that is no module'
  const notes = [
    `Files changed since ${since}: ${changed.length}. Test files that ${why}: ${reached.length} of ${known.length}.`,
  ]
  if (files.length < reached.length)
    notes.push(`Of these, ${reached.length - files.length} take long and are left out; --all includes them.`)
  return { files, notes }
}
