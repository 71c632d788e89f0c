/**
 * Decides which test files share a process. A new process spends about six seconds on loading and compiling the program, which is more than
 * most files need for their tests. The same files on the same machine always get the same neighbours, so that a failure can be repeated.
 */
import { availableParallelism } from 'node:os'
import { isLong } from './long.js'

/**
 * More processes run at a time than there are processors, since much of a test's time is spent waiting. Long tests start many processes
 * each, and too many of those make the product miss its own deadlines.
 */
const PER_PROCESSOR = { quick: 3, long: 2 }
/** A process with this many files ends within a few minutes. */
const FEW = { quick: 30, long: 6 }
const ALONE = [
  // These two take as long as ten others, and would keep their neighbours waiting.
  'deploy/package.',
  'whole-path.',
  // It measures the memory of its process.
  'protocol/http/flow.',
]

export interface RunPlan {
  /** The files of each process, in the order in which the processes start. */
  groups: string[][]
  atOnce: number
}

export function longAtOnce(processors: number): number {
  return processors * PER_PROCESSOR.long
}

export function planOf(files: string[], processors = availableParallelism()): RunPlan {
  const atOnce = files.every(isLong) ? longAtOnce(processors) : processors * PER_PROCESSOR.quick
  const alone = files.filter((file) => ALONE.some((start) => file.startsWith(start)))
  const sharing = files.filter((file) => !alone.includes(file))
  const long = inRounds(sharing.filter(isLong), atOnce, FEW.long)
  const quick = inRounds(
    sharing.filter((file) => !isLong(file)),
    atOnce,
    FEW.quick,
  )
  return { groups: [...alone.map((file) => [file]), ...long, ...quick], atOnce }
}

/** Each round of processes gets half of the files that are left. The last groups are small, so that none runs on by itself for long. */
function inRounds(files: string[], atOnce: number, few: number): string[][] {
  if (files.length <= atOnce * few) return deal(files, atOnce)
  const [now = [], later = []] = deal(files, 2)
  return [...deal(now, atOnce), ...inRounds(later, atOnce, few)]
}

/** Neighbours in the list are of a kind and take equally long, so each hand gets some of each. */
function deal(files: string[], hands: number): string[][] {
  return files.slice(0, hands).map((_, hand) => files.filter((_, at) => at % hands === hand))
}
