/** Reply of REST about the use of a build cache, and its figures in words. */
import { z } from 'zod'
import { time } from './time.js'

const counts = {
  hits: z.number(),
  misses: z.number(),
  hit_rate: z.number().nullable().meta({ description: 'From 0 to 1. Null: nothing was asked for' }),
  writes: z.number().meta({ description: 'Entries that clients have sent, and that were stored' }),
  refused: z.number().meta({ description: 'Entries that were not stored, because their sender may only read' }),
  dropped: z.number().meta({ description: 'Entries that a machine could not store' }),
  unshared: z.number().meta({ description: 'Protected entries that stay at a node that may not fill the cache' }),
  hit_bytes: z.number(),
  saved_ms: z.number().nullable().meta({ description: 'The time that the hits took to build. Null: no tool told it' }),
}
const held = { entries: z.number(), size_bytes: z.number() }

export const cacheUseShape = z
  .object({
    key: z.string(),
    days: z.number().meta({ description: 'The counts cover this many days, including today' }),
    ...counts,
    ...held,
    tools: z.array(z.object({ tool: z.string(), ...counts })),
    machines: z.array(
      z.object({
        name: z.string(),
        ...counts,
        ...held,
        budget_bytes: z.number().meta({ description: 'For all caches of the machine together' }),
        reported_at: time,
        problem: z.string().nullable().meta({ description: 'Why the machine stores nothing at the moment' }),
      }),
    ),
    warnings: z.array(z.string()),
  })
  .meta({ id: 'BuildCacheUse', description: 'An entry that several machines hold counts for each of them' })

export type CacheUse = z.output<typeof cacheUseShape>
export type ShownCacheCounts = Pick<CacheUse, keyof typeof counts>

export function hitRateInWords({ hit_rate }: ShownCacheCounts): string {
  // A cache that has missed does not show 100%.
  return hit_rate === null ? 'no requests' : `${Math.min(Math.round(hit_rate * 100), hit_rate < 1 ? 99 : 100)}%`
}

export function timeSavedInWords({ saved_ms }: ShownCacheCounts): string {
  if (saved_ms === null) return 'not told'
  if (saved_ms < 1000) return `${Math.round(saved_ms)} ms`
  const seconds = Math.round(saved_ms / 1000)
  if (seconds < 120) return `${seconds} s`
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${(seconds / 3600).toFixed(1)} h`
}
