/** The figures that follow from counts. Pages, commands and REST all get them from here, so they agree. */
import type { z } from 'zod'
import { type CountName, type NodeCounts, WAIT_BOUNDS_MS } from '../../../protocol/contract/wire/node-history.js'
import { TRAFFIC_SOURCES } from '../../../protocol/process/observe/traffic.js'
import type { nodeFiguresShape } from '../../../protocol/rest/shapes/node-history.js'

export type NodeFigures = z.output<typeof nodeFiguresShape>

export function figuresOf(counts: NodeCounts | undefined): NodeFigures | null {
  if (!counts) return null
  const of = (name: CountName) => counts[name] ?? 0
  const bySource = (unit: 'bytes' | 'ms') => ({
    cache: of(`cache_${unit}`),
    peer: of(`peer_${unit}`),
    primary: of(`primary_${unit}`),
    upstream: of(`upstream_${unit}`),
  })
  const total = (unit: 'files' | 'bytes') => TRAFFIC_SOURCES.reduce((sum, source) => sum + of(`${source}_${unit}`), 0)
  const [files, served] = [total('files'), total('bytes')]
  const line = of('from_primary') + of('from_upstreams') + of('from_afar')
  const waits = WAIT_BOUNDS_MS.map((bound) => of(`within_${bound}`))
  return {
    requests: of('requests'),
    failed_requests: of('failures'),
    files,
    hit_rate: files === 0 ? null : of('cache_files') / files,
    served_bytes: served,
    served_from: bySource('bytes'),
    line_bytes: line,
    line_from: { primary: of('from_primary'), upstreams: of('from_upstreams'), other_sites: of('from_afar') },
    saved_bytes: served - line,
    from_peers_bytes: of('from_peers'),
    to_peers_bytes: of('to_peers'),
    rebuilt_bytes: of('rebuilt'),
    patch_bytes: of('patches'),
    wait_median_ms: quantile(waits, 0.5),
    wait_p95_ms: quantile(waits, 0.95),
    waited_ms: { ...bySource('ms'), other: of('other_ms') },
    round_trip_ms: of('round_trips') === 0 ? null : tenths(of('round_trip_ms') / of('round_trips')),
  }
}

/** Within its class, a wait is estimated in a straight line, as Prometheus does. */
function quantile(waits: readonly number[], share: number): number | null {
  let rank = share * waits.reduce((sum, count) => sum + count, 0)
  for (const [i, count] of waits.entries()) {
    const [lower, upper] = [WAIT_BOUNDS_MS[i - 1] ?? 0, WAIT_BOUNDS_MS[i] ?? 0]
    if (count > 0 && rank <= count) return tenths(lower + ((upper - lower) * rank) / count)
    rank -= count
  }
  return null
}

function tenths(ms: number): number {
  return Math.round(10 * ms) / 10
}
