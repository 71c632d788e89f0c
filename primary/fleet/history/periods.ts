/** The periods that the history is shown for, and the rows that answer for each. Days are those of UTC. */
import { HISTORY_DAYS } from '../../../protocol/contract/wire/node-history.js'
import type { HistoryPeriod } from '../../../protocol/rest/shapes/node-history.js'

export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS
/** Counts are kept twice, so that long periods read few rows: by the hour for a week, and by the day for longer. */
export const KEPT_SPANS = [
  { hours: 1, days: 7 },
  { hours: 24, days: HISTORY_DAYS },
] as const

export interface PeriodSpan {
  sinceMs: number
  stepMs: number
  steps: number
  /** The length of the rows that steps are made of, and of those that totals are made of. */
  rowHours: { steps: number; totals: number }
}

/** A day is the last 24 hours. The longer periods are whole days, and end with today. */
export function spanOf(period: HistoryPeriod, nowMs: number): PeriodSpan {
  const [thisHour, today] = [nowMs - (nowMs % HOUR_MS), nowMs - (nowMs % DAY_MS)]
  switch (period) {
    case 'day':
      return { sinceMs: thisHour - 23 * HOUR_MS, stepMs: HOUR_MS, steps: 24, rowHours: { steps: 1, totals: 1 } }
    case 'week':
      return { sinceMs: today - 6 * DAY_MS, stepMs: 3 * HOUR_MS, steps: 56, rowHours: { steps: 1, totals: 24 } }
    case 'quarter': {
      const sinceMs = today - (HISTORY_DAYS - 1) * DAY_MS
      return { sinceMs, stepMs: DAY_MS, steps: HISTORY_DAYS, rowHours: { steps: 24, totals: 24 } }
    }
  }
}
