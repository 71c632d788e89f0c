/** What a node counts for the primary's statistics: the downloads of each file, the bytes that come and go, and how long clients wait. All survive a restart. */

import { observeDownloads } from '../../protocol/process/observe/part-metrics.js'
import { DownloadTally } from '../../protocol/process/observe/tally.js'
import { TrafficTally } from '../../protocol/process/observe/traffic.js'
import { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import { machineDisk } from '../disk/machine-disk.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import { ClientRequests } from './client-requests.js'
import { type ByteCounters, countsOf, fromAfar, trafficOf } from './counters.js'
import { KeptDownloads } from './kept-downloads.js'
import { TrafficHistory } from './traffic-history.js'
import { SAMPLE_MS, UnreportedHistory } from './unreported-history.js'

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

type TrafficNeeds = NodeProcessParts & ByteCounters

interface TrafficParts {
  served: TrafficTally
  requests: ClientRequests
  history: TrafficHistory
  /** An ephemeral node leaves no record at the primary, so it has none. */
  unreported: UnreportedHistory | undefined
}

export const trafficFeature = nodeFeature({
  open: openTraffic,
  observe: (parts, metrics) => {
    const { blobs, origin, served, requests } = parts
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
    metrics.counter('cairn_client_requests_total', 'Requests of package clients.', () => requests.requests)
    const received = (unit: 'files' | 'bytes') => () =>
      requests.received.map((count) => ({ labels: { source: count.source }, value: count[unit] }))
    metrics.counter('cairn_client_files_total', 'Files that they got, once for all ranges.', received('files'))
    metrics.counter('cairn_client_bytes_total', 'Bytes of these, also of downloads that broke off.', received('bytes'))
    metrics.counter('cairn_client_wait_seconds_total', 'Time that their reads took, by where the file came from.', () =>
      requests.waited.map(({ source, ms }) => ({ labels: { source }, value: ms / 1000 })),
    )
    metrics.counter('cairn_line_received_bytes_total', 'Bytes of files that came from outside the site.', () => {
      const { fromPrimary, fromUpstreams } = trafficOf(parts)
      return fromPrimary + fromUpstreams + fromAfar(parts)
    })
  },
  status: (parts) => {
    const { fromPrimary, fromUpstreams, fromPeers, toPeers, toClients } = trafficOf(parts)
    return {
      traffic: { fromPrimary: fromPrimary + fromUpstreams, fromPeers, toPeers, toClients },
      recentTraffic: parts.history.recent(),
    }
  },
})

async function openTraffic(needs: TrafficNeeds): Promise<TrafficParts> {
  const { settings, self, blobs, patches, link, roundTrip, life } = needs
  const parts = { ...needs, served: new TrafficTally(), requests: new ClientRequests() }
  const { served, requests } = parts
  const place = { dir: settings.data, disk: machineDisk, nowMs: Date.now }

  const history = new TrafficHistory({ ...place, counters: () => trafficOf(parts) })
  await history.load()
  life.onClose(() => history.keep())
  life.regularly(() => history.keep(), KEEP_TRAFFIC_MS, 'the record of traffic was not kept')
  if (self.ephemeral) return { served, requests, history, unreported: undefined }

  const unreported = new UnreportedHistory({
    ...place,
    counters: () => countsOf(parts),
    takeSenders: () => [...blobs.fromAfar.take(), ...patches.supply.fromAfar.take()],
    roundTripMs: () => (link.reachable ? roundTrip.ms : undefined),
  })
  await unreported.load()
  life.onClose(() => unreported.close())
  life.regularly(() => unreported.sample(), SAMPLE_MS, 'the history was not kept')
  return { served, requests, history, unreported }
}
