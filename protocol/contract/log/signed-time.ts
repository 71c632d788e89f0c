/**
 * The time in checkpoints never goes back: a longer log with an earlier time is evidence of a rollback, and machines order checkpoints by
 * their times, so that an old one cannot be replayed. If the primary has signed a wrong time in the future, it writes a correction into the
 * log. From then on the time in checkpoints advances slowly, until the calendar overtakes it, and the real time is computed from it.
 *
 * The correction is an entry of the log, so whoever passes a checkpoint on can neither forge it nor leave it out. Machines of older releases
 * ignore it, and find nothing wrong with the checkpoints.
 */
import type { ClockCorrectionRecord } from '../records/fleet.js'

/** A millisecond in checkpoints stands for this many real ones. */
const SLOWER = 100

/** The time that a checkpoint carries at the real time `nowMs`. */
export function checkpointMs(nowMs: number, correction: ClockCorrectionRecord | undefined): number {
  if (!correction) return nowMs
  return Math.max(nowMs, Date.parse(correction.signed) + Math.floor((nowMs - Date.parse(correction.real)) / SLOWER))
}

/** When a checkpoint with this time was really signed. `correction`: the one in the log that the checkpoint covers. */
export function realMs(time: string, correction: ClockCorrectionRecord | undefined): number {
  const signedMs = Date.parse(time)
  if (!correction) return signedMs
  return Math.min(
    signedMs,
    Date.parse(correction.real) + Math.max(0, signedMs - Date.parse(correction.signed)) * SLOWER,
  )
}
