/** What one machine knows about the use of build caches. A node sends its report to the primary, which shows all of them. */

import { z } from 'zod'

/** The counts cover this many days, including today. */
export const COUNTED_DAYS = 7

const count = z.number().nonnegative()

export const cacheCountsSchema = z.object({
  hits: count,
  misses: count,
  /** Entries that clients have sent, and that were stored. */
  writes: count,
  /** Entries that were not stored, because their sender may only read. */
  refused: count,
  /** Entries that were not stored, because the machine had no room or did not know the current rights. */
  dropped: count,
  /** Protected entries that stay at this node, because it may not fill the cache. */
  unshared: count,
  /** Bytes that hits have sent. */
  hitBytes: count,
  /** The time that it took to build the entries that were hit, where the tool has told it. */
  savedMs: count,
})
export type CacheCounts = z.output<typeof cacheCountsSchema>

export const cacheReportSchema = z.object({
  /** The machine's budget for all caches together, in bytes. */
  budget: count,
  /** Why the machine stores nothing at the moment. */
  problem: z.string().max(300).optional(),
  caches: z
    .array(
      z.object({
        key: z.string().max(64),
        /** What the machine holds. */
        entries: count,
        bytes: count,
        /** The counts of each tool. */
        tools: z.record(z.string().max(32), cacheCountsSchema),
      }),
    )
    .max(1000),
})
export type CacheReport = z.output<typeof cacheReportSchema>
