/** Composes the parts by which a node knows that it is outdated, and acts on that. */
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { RecordGaps, type RecordGapsParts } from './gaps.js'
import { OutdatedGuard, type OutdatedGuardParts } from './guard.js'

export type OutdatedParts = Omit<RecordGapsParts & OutdatedGuardParts, 'gaps' | 'clock' | 'wallMs'> & { life: Lifetime }

/** Setting the machine's clock must neither shorten nor prolong a wait. */
const clock: TimerClock = { ...wallClock, now: () => performance.now() }

/** Every request waits until `gaps.start` has been called. */
export function openOutdated(parts: OutdatedParts): { gaps: RecordGaps; guard: OutdatedGuard } {
  const gaps = new RecordGaps({ ...parts, clock, wallMs: () => Date.now() })
  parts.life.onClose(() => gaps.close())
  return { gaps, guard: new OutdatedGuard({ ...parts, gaps, clock }) }
}
