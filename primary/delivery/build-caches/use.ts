/** Adds up what the machines have reported about one build cache. */

import type { BuildCacheRecord } from '../../../protocol/contract/records/build-cache.js'
import { type CacheCounts, COUNTED_DAYS } from '../../../protocol/contract/wire/build-cache-report.js'
import type { CacheUse, ShownCacheCounts } from '../../../protocol/rest/shapes/cache-use.js'
import type { MachineCacheReport } from './reports.js'

/** A machine is left out unless it has used the cache, or has a problem that may be the reason why it has not. */
export function useOf(
  { key, fillers }: Pick<BuildCacheRecord, 'key' | 'fillers'>,
  reports: readonly MachineCacheReport[],
): CacheUse {
  const users = reports.flatMap(({ caches, ...report }) => {
    const own = caches.find((cache) => cache.key === key)
    return own || report.problem ? [{ ...report, entries: 0, bytes: 0, tools: {}, ...own }] : []
  })
  const counted = users.flatMap(({ tools }) => Object.entries<CacheCounts>(tools))
  const byTool = [...Map.groupBy(counted, ([tool]) => tool)].sort(([a], [b]) => (a < b ? -1 : 1))
  const outsiders = users.filter(
    ({ machine, tools }) =>
      !fillers.includes(machine) && Object.values<CacheCounts>(tools).some((one) => one.unshared > 0),
  )
  return {
    key,
    days: COUNTED_DAYS,
    ...totalOf(counted),
    entries: users.reduce((sum, { entries }) => sum + entries, 0),
    size_bytes: users.reduce((sum, { bytes }) => sum + bytes, 0),
    tools: byTool.map(([tool, counts]) => ({ tool, ...totalOf(counts) })),
    machines: users.map(({ name, tools, entries, bytes, budget, atMs, problem = null }) => ({
      name,
      ...totalOf(Object.entries(tools)),
      entries,
      size_bytes: bytes,
      budget_bytes: budget,
      reported_at: new Date(atMs).toISOString(),
      problem,
    })),
    warnings: outsiders.map(
      ({ name }) =>
        `The node ${name} has received protected entries, but may not fill ${key}, so no other machine gets them.`,
    ),
  }
}

function totalOf(counted: readonly [tool: string, counts: CacheCounts][]): ShownCacheCounts {
  const sum = (field: keyof CacheCounts): number => counted.reduce((total, [, counts]) => total + counts[field], 0)
  const [hits, misses] = [sum('hits'), sum('misses')]
  return {
    hits,
    misses,
    hit_rate: hits + misses === 0 ? null : hits / (hits + misses),
    writes: sum('writes'),
    refused: sum('refused'),
    dropped: sum('dropped'),
    unshared: sum('unshared'),
    hit_bytes: sum('hitBytes'),
    saved_ms: sum('savedMs') || null,
  }
}
