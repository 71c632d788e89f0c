/** Gauges of a node at /metrics, besides those of its requests. */

import type { Metrics } from '../../protocol/process/observe/metrics.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import type { Scrubber } from '../../protocol/stores/scrub.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { Pending } from '../lease/pending.js'
import type { LinkBytes } from '../link/bytes.js'
import type { PrimaryLink } from '../link/link.js'
import type { Mesh } from '../mesh/mesh.js'
import type { LogRepairer } from '../news/log-repair.js'
import type { RangeFetch } from '../news/range-fetch.js'
import type { SiteArrivals } from '../origin/site-arrivals.js'
import type { NodePatches } from '../patches/open.js'
import type { Replica } from '../replica/replica.js'

export interface Gauged {
  replica: Replica
  mesh: Mesh
  link: PrimaryLink
  cache: Cache
  blobs: NodeBlobs
  /** The sources of blobs that come from the primary, for clients and for guesses. */
  primary: LinkBytes
  guessedPrimary: LinkBytes
  patches: NodePatches
  relayed: { fromUpstreams: number }
  siteArrivals: Pick<SiteArrivals, 'counts'>
  pending: Pending
  scrubber: Scrubber
  repairer: LogRepairer
  ranges: RangeFetch
}

export function gauges(metrics: Metrics, parts: Gauged): void {
  const { replica, mesh, link, cache, blobs, primary, pending, scrubber, repairer, ranges } = parts
  metrics.gauge('cairn_pending', 'Publishes that wait for the primary.', () => pending.waiting)
  metrics.gauge(
    'cairn_pending_copies',
    'Publishes of peers that wait for the primary, and are kept here too.',
    () => pending.copied,
  )
  metrics.gauge('cairn_log_number', 'Number of the newest change that was applied.', () => replica.head.number)
  metrics.gauge(
    'cairn_records_borrowed',
    '1 until a new node has loaded all records and can serve without the primary.',
    () => Number(replica.isBorrowing),
  )
  metrics.gauge('cairn_knowledge_age_seconds', 'Since there were news of the primary.', () => replica.ageMs / 1000)
  metrics.gauge('cairn_primary_reachable', '1 while the primary can be reached.', () => Number(link.reachable))
  metrics.gauge('cairn_disk_refuses_writes', '1 while the disk takes no writes, and nothing new is taken in.', () =>
    Number(replica.refusal !== undefined),
  )
  metrics.gauge('cairn_log_contradiction', '1 once the primary signed what contradicts itself.', () =>
    Number(replica.contradiction !== undefined),
  )
  metrics.gauge('cairn_scrubbed_bytes_total', 'Bytes of the disk that were read again.', () => scrubber.bytes)
  metrics.gauge(
    'cairn_log_mended_total',
    'Entries of the log that the disk lost and others gave.',
    () => repairer.repaired,
  )
  metrics.gauge('cairn_log_received_bytes_total', 'Bytes of parts of the log that were fetched.', () => ranges.received)
  metrics.gauge('cairn_log_refused_total', 'Answers about the log that were wrong.', () => ranges.refusals.wrong)
  metrics.gauge('cairn_log_silent_total', 'Answers about the log that did not come.', () => ranges.refusals.silent)
  metrics.gauge('cairn_peers', 'Connected peers.', () => mesh.peers().length)
  metrics.gauge('cairn_peer_offences_total', 'What peers did that no honest one does.', () => mesh.reputation.offences)
  metrics.gauge('cairn_peers_refused', 'Peers that are refused for it now.', () => mesh.reputation.banned)
  metrics.gauge(
    'cairn_peer_received_bytes_total',
    'Bytes of pieces that peers sent.',
    () => blobs.received + parts.siteArrivals.counts.fromPeers,
  )
  metrics.gauge(
    'cairn_peer_sent_bytes_total',
    'Bytes of pieces that peers were sent.',
    () => blobs.served + parts.siteArrivals.counts.toPeers,
  )
  metrics.gauge(
    'cairn_primary_received_bytes_total',
    'Bytes of blobs that the primary sent.',
    () => primary.received + parts.guessedPrimary.received,
  )
  metrics.gauge(
    'cairn_arriving_received_bytes_total',
    'Bytes that the primary passed on while they came from an upstream.',
    () => parts.relayed.fromUpstreams,
  )
  const { counts } = parts.patches.patching
  metrics.gauge('cairn_patch_rebuilt_bytes_total', 'Bytes of blobs that patches gave.', () => counts.rebuiltBytes)
  metrics.gauge('cairn_patch_received_bytes_total', 'Bytes of those patches.', () => counts.patchBytes)
  metrics.gauge('cairn_patch_failures_total', 'Patches that were wrong or broke off.', () => counts.failures)
  metrics.gauge('cairn_cache_used_bytes', 'Bytes that cached blobs take.', () => cache.used)
  metrics.gauge('cairn_cache_limit_bytes', 'Bytes that cached blobs may take.', () => cache.limit)
}
