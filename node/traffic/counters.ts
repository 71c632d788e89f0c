/** Gathers what the parts of a node have counted since its start. Heartbeats, the history and metrics read these sums, so they agree. */
import type { NodeCounts } from '../../protocol/contract/wire/node-history.js'
import type { NodeTraffic } from '../../protocol/contract/wire/node-traffic.js'
import type { TrafficTally } from '../../protocol/process/observe/traffic.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { LinkParts } from '../link/feature.js'
import type { PrimaryOrigin } from '../origin/feature.js'
import type { NodePatches } from '../patches/feature.js'
import type { ClientRequests } from './client-requests.js'

export interface ByteCounters extends LinkParts {
  blobs: NodeBlobs
  patches: NodePatches
  origin: PrimaryOrigin
}

export function trafficOf(parts: ByteCounters & { served: TrafficTally }): NodeTraffic {
  const { served, primaryBytes, guessedBytes, relayed, patches, blobs, origin } = parts
  return {
    toClients: served.bytes,
    toPeers: blobs.served + patches.supply.counts.toPeers + origin.site.counts.toPeers,
    fromPrimary:
      primaryBytes.received + guessedBytes.received + relayed.fromPrimary + patches.supply.counts.fromPrimary,
    fromUpstreams: relayed.fromUpstreams,
    fromPeers: blobs.received + patches.supply.counts.fromPeers + origin.site.counts.fromPeers,
    rebuilt: patches.patching.counts.rebuiltBytes,
    patches: patches.patching.counts.patchBytes,
  }
}

/** The bytes of files from nodes at other sites. */
export function fromAfar({ blobs, patches }: ByteCounters): number {
  return blobs.fromAfar.total + patches.supply.fromAfar.total
}

export function countsOf(parts: ByteCounters & { served: TrafficTally; requests: ClientRequests }): NodeCounts {
  const { fromPrimary, fromUpstreams, fromPeers, toPeers, rebuilt, patches } = trafficOf(parts)
  return {
    ...parts.requests.counts,
    ...{ from_primary: fromPrimary, from_upstreams: fromUpstreams, from_peers: fromPeers, from_afar: fromAfar(parts) },
    ...{ to_peers: toPeers, rebuilt, patches },
  }
}
