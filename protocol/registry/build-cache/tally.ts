/** Counts the use of build caches by day, cache and tool, for the report, and since the start of the process, for the metrics. */

import { z } from 'zod'
import { type CacheCounts, COUNTED_DAYS, cacheCountsSchema } from '../../contract/wire/build-cache-report.js'

const DAY_MS = 86_400_000

export const dailyCountsSchema = z.array(
  z.object({ day: z.number(), cache: z.string(), tool: z.string(), counts: cacheCountsSchema }),
)
type DailyCounts = z.output<typeof dailyCountsSchema>[number]

export class CacheTally {
  /** The counts of each tool. */
  readonly sinceStart = new Map<string, CacheCounts>()
  readonly #days = new Map<string, DailyCounts>()
  readonly #nowMs: () => number

  constructor(saved: readonly DailyCounts[], nowMs: () => number) {
    this.#nowMs = nowMs
    for (const one of saved) this.#days.set(`${one.day} ${one.cache} ${one.tool}`, one)
  }

  add(cache: string, tool: string, what: keyof CacheCounts, amount = 1): void {
    const day = Math.floor(this.#nowMs() / DAY_MS)
    const key = `${day} ${cache} ${tool}`
    const daily = this.#days.get(key) ?? { day, cache, tool, counts: noCounts() }
    const total = this.sinceStart.get(tool) ?? noCounts()
    daily.counts[what] += amount
    total[what] += amount
    this.#days.set(key, daily)
    this.sinceStart.set(tool, total)
  }

  /** Forgets the days that are no longer counted, and the caches that are gone. Returns the others. */
  keep(isKept: (cache: string) => boolean): DailyCounts[] {
    const today = Math.floor(this.#nowMs() / DAY_MS)
    for (const [key, { day, cache }] of this.#days)
      if (Math.abs(today - day) >= COUNTED_DAYS || !isKept(cache)) this.#days.delete(key)
    return [...this.#days.values()]
  }

  /** The sums of all days, by tool. */
  of(cache: string): Record<string, CacheCounts> {
    const tools: Record<string, CacheCounts> = {}
    for (const { tool, counts } of [...this.#days.values()].filter((one) => one.cache === cache)) {
      const sum = tools[tool] ?? noCounts()
      for (const what of cacheCountsSchema.keyof().options) sum[what] += counts[what]
      tools[tool] = sum
    }
    return tools
  }
}

function noCounts(): CacheCounts {
  return { hits: 0, misses: 0, writes: 0, refused: 0, dropped: 0, unshared: 0, hitBytes: 0, savedMs: 0 }
}
