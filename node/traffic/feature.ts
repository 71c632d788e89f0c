/** What a node counts for the primary's statistics: the downloads of each file, and the bytes that come and go. Both survive a restart. */

import { observeDownloads } from '../../protocol/process/observe/part-metrics.js'
import { DownloadTally } from '../../protocol/process/observe/tally.js'
import { TrafficTally } from '../../protocol/process/observe/traffic.js'
import { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import type { NodeBlobs } from '../cache/blobs.js'
import { machineDisk } from '../disk/machine-disk.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { LinkParts } from '../link/feature.js'
import type { PrimaryOrigin } from '../origin/feature.js'
import type { NodePatches } from '../patches/feature.js'
import { KeptDownloads } from './kept-downloads.js'
import { TrafficHistory } from './traffic-history.js'

const KEEP_DOWNLOADS_MS = 5_000
const KEEP_TRAFFIC_MS = 15_000
const MAX_COUNTED_PATHS = 100_000

export const downloadCountsFeature = nodeFeature({
  open: async ({ settings, life }: NodeProcessParts) => {
    const downloads = new DownloadTally(MAX_COUNTED_PATHS)
    const kept = new KeptDownloads(settings.data, downloads, machineDisk)
    await kept.load()
    life.onClose(() => kept.keep())
    life.regularly(() => kept.keepIfDue(performance.now()), KEEP_DOWNLOADS_MS, 'download counts were not kept')
    return { downloads, refusals: new RefusalTally() }
  },
})

interface TrafficNeeds extends NodeProcessParts, LinkParts {
  blobs: NodeBlobs
  patches: NodePatches
  origin: PrimaryOrigin
}

export const trafficFeature = nodeFeature({
  open: openTraffic,
  observe: ({ blobs, origin, served }, metrics) => {
    const { counts } = origin.site
    metrics.gauge(
      'cairn_peer_received_bytes_total',
      'Bytes of pieces that peers sent.',
      () => blobs.received + counts.fromPeers,
    )
    metrics.gauge(
      'cairn_peer_sent_bytes_total',
      'Bytes of pieces that peers were sent.',
      () => blobs.served + counts.toPeers,
    )
    observeDownloads(metrics, served)
  },
  status: ({ primaryBytes, blobs, served, history }) => ({
    traffic: {
      fromPrimary: primaryBytes.received,
      fromPeers: blobs.received,
      toPeers: blobs.served,
      toClients: served.bytes,
    },
    recentTraffic: history.recent(),
  }),
})

async function openTraffic(parts: TrafficNeeds): Promise<{ served: TrafficTally; history: TrafficHistory }> {
  const { settings, primaryBytes, guessedBytes, relayed, patches, blobs, origin, life } = parts
  const served = new TrafficTally()
  const counters = () => ({
    toClients: served.bytes,
    toPeers: blobs.served + patches.supply.counts.toPeers + origin.site.counts.toPeers,
    fromPrimary:
      primaryBytes.received + guessedBytes.received + relayed.fromPrimary + patches.supply.counts.fromPrimary,
    fromUpstreams: relayed.fromUpstreams,
    fromPeers: blobs.received + patches.supply.counts.fromPeers + origin.site.counts.fromPeers,
    rebuilt: patches.patching.counts.rebuiltBytes,
    patches: patches.patching.counts.patchBytes,
  })
  const history = new TrafficHistory({ dir: settings.data, disk: machineDisk, counters, nowMs: Date.now })
  await history.load()
  life.onClose(() => history.keep())
  life.regularly(() => history.keep(), KEEP_TRAFFIC_MS, 'the record of traffic was not kept')
  return { served, history }
}
