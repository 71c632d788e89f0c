import { readFileSync } from 'node:fs'

/** Linux counts in these for programs, whatever its own clock is. */
const TICKS_PER_SECOND = 100

/**
 * Processor time in seconds of this process and of all its descendants that have ended. It leaves out the time spent waiting for a core,
 * but a busy machine can still nearly double it, so compare only runs on an idle one.
 */
export function processorSeconds(): number {
  // The second field is a name in parentheses, which may contain anything.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? []
  const [user, system, childrenUser, childrenSystem] = fields.slice(11, 15).map(Number)
  return ((user ?? 0) + (system ?? 0) + (childrenUser ?? 0) + (childrenSystem ?? 0)) / TICKS_PER_SECOND
}

export interface SpentTime {
  /** On the clock. */
  seconds: number
  processorSeconds: number
}

const NOTHING: SpentTime = { seconds: 0, processorSeconds: 0 }
const charged = new Map<string, SpentTime>()
let before = NOTHING

/** Charges a test file with what was spent since the last call. */
export function chargeTo(file: string): void {
  const now = { seconds: process.uptime(), processorSeconds: processorSeconds() }
  charged.set(file, {
    seconds: now.seconds - before.seconds,
    processorSeconds: now.processorSeconds - before.processorSeconds,
  })
  before = now
}

export function chargedTo(file: string): SpentTime {
  return charged.get(file) ?? NOTHING
}
