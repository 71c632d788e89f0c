/**
 * Tells from daily sizes how fast something grows, and when its room will be used up. The growth is the mean change of the recent whole days,
 * so weekends, weekly releases and weekly clean-ups all count. One rise and one fall that stand alone, such as an import and a clean-up,
 * are left out, and the forecast names them.
 */
import type { Forecast } from '../../../protocol/rest/shapes/forecast.js'
import { DAY_MS, dayAt } from './days.js'

/** Four whole weeks weigh all weekdays equally. */
const BASIS_DAYS = 28
/** The sizes that a forecast needs: the basis, the day before it, and today. */
export const FORECAST_DAYS = BASIS_DAYS + 2
const FEWEST_DAYS = 3
const FURTHEST_DAYS = 3650
/** A change stands alone if it is this many times as large as every other one in its direction, and as a usual day's. */
const EXCEPTIONAL = 3
/** An import may run through several days. What goes on for longer is growth. */
const LONGEST_EXCEPTION_DAYS = 3

interface DailyChange {
  day: string
  bytes: number
}

/**
 * `sizes`: at the end of each day, up to today, and null before the first one that is known. `roomBytes`: what is free now; undefined:
 * there is no limit.
 */
export function forecastOf(sizes: readonly (number | null)[], roomBytes: number | undefined, nowMs: number): Forecast {
  const changes = changesIn(sizes.slice(-FORECAST_DAYS), nowMs)
  const exceptions = [exceptionAmong(changes, 1), exceptionAmong(changes, -1)].filter((run) => run.length > 0)
  const usual = changes.filter((change) => !exceptions.flat().includes(change))
  const growth = usual.length < FEWEST_DAYS ? null : Math.round(sumOf(usual) / usual.length)
  const daysLeft = daysUntilFull(roomBytes, growth)
  return {
    growth_bytes_per_day: growth,
    full_at: daysLeft <= FURTHEST_DAYS ? new Date(nowMs + daysLeft * DAY_MS).toISOString() : null,
    basis_days: usual.length,
    left_out: exceptions.map((run) => ({ day: run[0]?.day ?? '', days: run.length, bytes: sumOf(run) })),
  }
}

function daysUntilFull(roomBytes: number | undefined, growth: number | null): number {
  if (roomBytes === undefined) return Infinity
  if (roomBytes <= 0) return 0
  return growth !== null && growth > 0 ? roomBytes / growth : Infinity
}

/** Today is not over. The first known day is only a starting point, since an import or an upgrade may have brought everything on it. */
function changesIn(sizes: readonly (number | null)[], nowMs: number): DailyChange[] {
  return sizes.slice(0, -1).flatMap((size, i) => {
    const before = sizes[i - 1] ?? null
    return size === null || before === null ? [] : { day: dayAt(nowMs, sizes.length - 1 - i), bytes: size - before }
  })
}

/** The consecutive days with the one exceptional rise (`sign` 1) or fall (-1); empty if there is none. Most days are never an exception. */
function exceptionAmong(changes: readonly DailyChange[], sign: 1 | -1): DailyChange[] {
  const magnitudes = changes.map(({ bytes }) => Math.abs(bytes)).sort((a, b) => a - b)
  const median = magnitudes[Math.floor((magnitudes.length - 1) / 2)] ?? 0
  for (let length = LONGEST_EXCEPTION_DAYS; length > 0; length--)
    for (let start = 0; 2 * length < changes.length && start + length <= changes.length; start++) {
      const others = changes.toSpliced(start, length).map(({ bytes }) => sign * bytes)
      const run = changes.slice(start, start + length)
      if (run.every(({ bytes }) => sign * bytes > EXCEPTIONAL * Math.max(median, ...others))) return run
    }
  return []
}

function sumOf(changes: readonly DailyChange[]): number {
  return changes.reduce((sum, { bytes }) => sum + bytes, 0)
}
