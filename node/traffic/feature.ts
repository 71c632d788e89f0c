import type { Metrics } from '../../protocol/process/observe/metrics.js'
import { observeDownloads } from '../../protocol/process/observe/part-metrics.js'
import { TrafficTally } from '../../protocol/process/observe/traffic.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { NodeTransfers } from '../mesh/feature.js'
import type { SiteArrivals } from '../origin/site-arrivals.js'
import { TrafficHistory } from './traffic-history.js'

export interface NodeTrafficParts extends Pick<NodeTransfers, 'primary' | 'guessedPrimary' | 'patches' | 'blobs'> {
  /** The bytes that reach the node past the mesh, which counts all others. */
  relayed: { fromPrimary: number; fromUpstreams: number }
  siteArrivals: Pick<SiteArrivals, 'counts'>
  metrics: Metrics
  life: Lifetime
}

export interface NodeTraffic {
  served: TrafficTally
  history: TrafficHistory
}

const KEEP_TRAFFIC_MS = 15_000

export async function openTraffic(data: string, parts: NodeTrafficParts): Promise<NodeTraffic> {
  const { primary, guessedPrimary, patches, blobs, relayed, siteArrivals, metrics, life } = parts
  const served = new TrafficTally()
  observeDownloads(metrics, served)
  const counters = () => ({
    toClients: served.bytes,
    toPeers: blobs.served + patches.supply.counts.toPeers + siteArrivals.counts.toPeers,
    fromPrimary: primary.received + guessedPrimary.received + relayed.fromPrimary + patches.supply.counts.fromPrimary,
    fromUpstreams: relayed.fromUpstreams,
    fromPeers: blobs.received + patches.supply.counts.fromPeers + siteArrivals.counts.fromPeers,
    rebuilt: patches.patching.counts.rebuiltBytes,
    patches: patches.patching.counts.patchBytes,
  })
  const history = new TrafficHistory({ dir: data, disk: machineDisk, counters, nowMs: Date.now })
  await history.load()
  life.onClose(() => history.keep())
  life.regularly(() => history.keep(), KEEP_TRAFFIC_MS, 'the record of traffic was not kept')
  return { served, history }
}
