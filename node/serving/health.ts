/** What a node reports at /health and /ready. */

import { shortageSentence } from '../../protocol/contract/wire/sync-policy.js'
import type { ChosenEngine } from '../../protocol/http/engine/choice.js'
import type { AppOptions } from '../../protocol/process/app/app.js'
import { BORROWING } from '../../protocol/process/doctor/node-health.js'
import type { Pending } from '../lease/pending.js'
import type { Publishing } from '../lease/publishing.js'
import type { PrimaryLink } from '../link/link.js'
import type { RoundTrip } from '../link/round-trip.js'
import type { NodeIdentity } from '../membership/identity.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { Mesh } from '../mesh/mesh.js'
import type { NeighbourCensus } from '../mesh/neighbour-census.js'
import type { RecordGaps } from '../outdated/gaps.js'
import type { OutdatedGuard } from '../outdated/guard.js'
import type { Replica } from '../replica/replica.js'
import type { Prefetch } from '../sync/prefetch.js'

/** A few changes are always on their way; a node that is behind by more than this is not ready. */
const MAX_BEHIND = 1000

export interface NodeHealthParts {
  self: NodeIdentity
  removal: Pick<NodeRemoval, 'reason'>
  version: string
  replica: Replica
  link: PrimaryLink
  mesh: Mesh
  pending: Pending
  publishes: Publishing
  prefetch: Pick<Prefetch, 'shortage' | 'failures' | 'incomplete'>
  census: NeighbourCensus
  roundTrip: Pick<RoundTrip, 'ms'>
  engine: ChosenEngine
  gaps: RecordGaps
  guard: Pick<OutdatedGuard, 'passesOn' | 'decided'>
}

export function nodeHealth(parts: NodeHealthParts): Pick<AppOptions, 'health' | 'ready' | 'impaired'> {
  const { self, version, replica, link, mesh, pending, publishes, engine, gaps, guard } = parts
  const { state } = replica
  const ready = async () => {
    await guard.decided()
    const missing = parts.removal.reason ?? unready(replica, link.reachable)
    if (missing !== undefined) return missing
    // A full disk does not end by waiting.
    const isStarting = !gaps.hasCaughtUp && replica.refusal === undefined
    // All nodes of a site get a gap at the same moment, so those that can still serve their clients stay ready.
    return isStarting || (gaps.isInLog && !guard.passesOn) ? gaps.reason() : undefined
  }
  return {
    health: () => ({
      part: 'node',
      node: self.name,
      node_id: self.node,
      version,
      fleet: self.fleet,
      number: state.head.number,
      records: replica.isComplete ? (replica.isBorrowing ? 'borrowed' : 'complete') : 'arriving',
      primary: link.reachable ? 'reachable' : 'unreachable',
      peers: mesh.peers().length,
      site: parts.census.site ?? null,
      neighbours: parts.census.count(),
      round_trip_ms: parts.roundTrip.ms === undefined ? null : Math.round(parts.roundTrip.ms),
      clock_skew_seconds: Math.round(link.skewMs / 1000),
      log_number: replica.highest?.number ?? null,
      log_time: replica.highest ? replica.logTime.toISOString() : null,
      alarm: replica.contradiction?.sentence ?? null,
      disk: replica.refusal ?? null,
      stopped: Object.keys(replica.stopped).map((scope) => state.scope(scope)?.key ?? scope),
      sync_warning: parts.prefetch.shortage ? shortageSentence(parts.prefetch.shortage) : null,
      sync_failures: parts.prefetch.failures,
      sync_incomplete: parts.prefetch.incomplete,
      pending: pending.waiting,
      copies: pending.copied,
      refused: publishes.refused,
      http_engine: engine.engine.name,
      http_engine_reason: engine.reason,
      outdated: gaps.reason() ?? null,
    }),
    ready,
    impaired: () => {
      const gap = gaps.reason()
      const outdated = gap && `${gap}, and does not answer from records that may be outdated`
      if (replica.refusal)
        return `${replica.refusal}: ${outdated ?? 'this node serves what it holds, and takes in nothing new'}`
      if (outdated) return outdated
      return replica.isBorrowing ? BORROWING : undefined
    },
  }
}

/** Why the node cannot serve requests yet. A node that is cut off serves what it has. */
function unready({ highest, isComplete, isBorrowing, state }: Replica, reachable: boolean): string | undefined {
  if (highest === undefined) return 'this node has not heard of its fleet yet'
  if (!isComplete) return 'this node is still fetching its records'
  if (isBorrowing && !reachable) return 'this node has not loaded all records, and cannot reach the primary'
  const behind = highest.number - state.head.number
  return reachable && behind > MAX_BEHIND ? `this node is ${behind} changes behind` : undefined
}
