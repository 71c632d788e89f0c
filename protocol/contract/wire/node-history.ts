/**
 * What a node tells the primary about its past: its counts by the hour, and when it did not run. All counts add up, over hours as well as
 * over nodes, and all times are those of the node's own clock.
 */
import { z } from 'zod'

/** The primary keeps a history for this long, and so does a node that cannot report. */
export const HISTORY_DAYS = 90

/** The upper ends of the classes that waits are counted in. The last class also has all longer waits. */
export const WAIT_BOUNDS_MS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 60_000] as const

export const COUNT_NAMES = [
  // The requests of package clients, and those that the node answered with 500 or above.
  ...(['requests', 'failures'] as const),
  // Files that clients received, their bytes, and the time that they took, by where the file came from. `other_ms` is for other reads.
  ...(['cache_files', 'peer_files', 'primary_files', 'upstream_files'] as const),
  ...(['cache_bytes', 'peer_bytes', 'primary_bytes', 'upstream_bytes'] as const),
  ...(['cache_ms', 'peer_ms', 'primary_ms', 'upstream_ms', 'other_ms'] as const),
  // Bytes of files between machines, as in node-traffic.ts. `from_afar` is the part of `from_peers` that came from other sites.
  ...(['from_primary', 'from_upstreams', 'from_peers', 'from_afar', 'to_peers', 'rebuilt', 'patches'] as const),
  // The number of samples of the round trip to the primary, and their sum.
  ...(['round_trips', 'round_trip_ms'] as const),
  ...WAIT_BOUNDS_MS.map((ms) => `within_${ms}` as const),
]

export type CountName = (typeof COUNT_NAMES)[number]
/** A count that is missing is 0. */
export type NodeCounts = Partial<Record<CountName, number>>

export const MOST_REPORTED_HOURS = 200
export const MOST_STOPS = 50
export const MOST_SENDERS = 32

const amount = z.number().nonnegative().max(Number.MAX_SAFE_INTEGER)

export const countedHourSchema = z.object({
  startMs: amount,
  /** Counts that only a later version knows are dropped. */
  counts: z.record(z.string(), amount).transform((counts): NodeCounts => addCounts({}, counts)),
  /** The bytes of `from_afar` by the peer id of their sender. */
  senders: z.array(z.tuple([z.string().regex(/^\w{1,128}$/), amount])).max(MOST_SENDERS),
})

/** Counts that the primary does not have yet. It adds them once, however often they arrive under this id. */
export const hoursReportSchema = z.object({ id: z.uuid(), hours: z.array(countedHourSchema).max(MOST_REPORTED_HOURS) })

export const nodeHistorySchema = z.object({
  report: hoursReportSchema.optional(),
  /** The spans since the last answered heartbeat in which the node did not run. */
  stops: z
    .array(z.object({ fromMs: amount, toMs: amount }))
    .max(MOST_STOPS)
    .optional(),
})

export type CountedHour = z.output<typeof countedHourSchema>
export type NodeHistoryNews = z.output<typeof nodeHistorySchema>

/** Returns the sum, or with `sign` -1 the difference. Counts of 0 are left out. */
export function addCounts(one: NodeCounts, other: NodeCounts, sign = 1): NodeCounts {
  const sums = COUNT_NAMES.map((name) => [name, (one[name] ?? 0) + sign * (other[name] ?? 0)] as const)
  return Object.fromEntries(sums.filter(([, sum]) => sum > 0))
}

/** Returns the bytes by sender, the largest first, as far as they fit into an hour. */
export function addSenders(...senders: Iterable<readonly [string, number]>[]): [string, number][] {
  const sums = new Map<string, number>()
  for (const some of senders) for (const [peer, bytes] of some) sums.set(peer, bytes + (sums.get(peer) ?? 0))
  return [...sums].sort(([, a], [, b]) => b - a).slice(0, MOST_SENDERS)
}
