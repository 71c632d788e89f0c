/** The metrics of build caches, and the doctor's checks of one machine's report. */

import type { CacheCounts, CacheReport } from '../../contract/wire/build-cache-report.js'
import { type Diagnosis, warning } from '../../process/doctor/examine.js'
import type { Metrics } from '../../process/observe/metrics.js'
import type { CacheKeeper } from './keeper.js'

const OUTCOMES = { hits: 'hit', misses: 'miss', writes: 'stored', refused: 'refused', dropped: 'dropped' } as const

export function observeCaches(keeper: CacheKeeper, metrics: Metrics): void {
  const byTool = (read: (counts: CacheCounts) => number, labels = {}) =>
    [...(keeper.current?.tally.sinceStart ?? [])].map(([tool, counts]) => ({
      labels: { tool, ...labels },
      value: read(counts),
    }))
  const shelves = () => keeper.current?.entries.store.shelves
  metrics.counter('cairn_build_cache_requests_total', 'Reads and writes of build tools, by their outcome.', () =>
    Object.entries(OUTCOMES).flatMap(([what, outcome]) =>
      byTool((counts) => counts[what as keyof typeof OUTCOMES], { outcome }),
    ),
  )
  metrics.counter('cairn_build_cache_saved_seconds_total', 'Time that hits have saved, where the tool tells it.', () =>
    byTool(({ savedMs }) => savedMs / 1000),
  )
  metrics.gauge(
    'cairn_build_cache_used_bytes',
    'Bytes that the entries of build caches take.',
    () => shelves()?.bytes ?? 0,
  )
  metrics.gauge(
    'cairn_build_cache_limit_bytes',
    'Bytes that they may take, which is less than their budget if the disk is short of room.',
    () => shelves()?.limit ?? keeper.budget,
  )
}

/** `machine` begins a sentence. `isFiller`: whether that machine may fill a cache at present. */
export function cacheProblems(machine: string, report: CacheReport, isFiller: (cache: string) => boolean): Diagnosis[] {
  const unshared = report.caches.filter(
    ({ key, tools }) => !isFiller(key) && Object.values(tools).some((counts) => counts.unshared > 0),
  )
  const found = unshared.map(({ key }) =>
    warning(
      `${machine} has taken protected entries of the build cache ${key}, which no other machine accepts from it`,
      `If you trust that node, add it to the fillers with: cairn cache update ${key} --filler NODE`,
    ),
  )
  // An administrator who sets the budget to 0 means it.
  if (report.problem === undefined || report.budget === 0) return found
  const remedy = 'Free some room on its disk. Builds go on meanwhile, but more slowly'
  return [warning(`${machine} stores no entries of build caches: ${report.problem}`, remedy), ...found]
}
