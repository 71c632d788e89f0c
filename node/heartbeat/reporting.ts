/** Composes the heartbeats of a node: what it reports to the primary, and what it does with the reply. */

import { isDeepStrictEqual } from 'node:util'
import { witnessOf } from '../../protocol/contract/log/cosignature.js'
import type { Keyring } from '../../protocol/contract/trust/certificate.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import type { DownloadTally } from '../../protocol/process/observe/tally.js'
import type { TrafficTally } from '../../protocol/process/observe/traffic.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import { hasJoinedItself } from '../../protocol/registry/access/join-secret.js'
import type { TokenUses } from '../../protocol/registry/access/uses.js'
import type { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { LinkBytes } from '../link/bytes.js'
import type { PrimaryLink } from '../link/link.js'
import type { RoundTrip } from '../link/round-trip.js'
import { rejoin } from '../membership/identity.js'
import type { OwnIdentity } from '../membership/own-identity.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { Mesh } from '../mesh/mesh.js'
import type { NeighbourCensus } from '../mesh/neighbour-census.js'
import type { LogFollower } from '../news/follow.js'
import type { LogEnd } from '../outdated/log-end.js'
import type { Replica } from '../replica/replica.js'
import type { Prefetch } from '../sync/prefetch.js'
import type { TrafficHistory } from '../traffic/traffic-history.js'
import { type HeartbeatReply, HeartbeatSender } from './heartbeat.js'
import { reportedLinks } from './reported-links.js'
import { Witnessing } from './witness.js'

export interface ReportingParts {
  own: OwnIdentity
  removal: NodeRemoval
  link: PrimaryLink
  replica: Replica
  keyring: Keyring
  logTime: () => Date
  mesh: Mesh
  census: NeighbourCensus
  roundTrip: Pick<RoundTrip, 'measureIfDue'>
  cache: Cache
  blobs: Pick<NodeBlobs, 'received' | 'served'>
  /** Source of blobs that come from the primary. */
  primary: Pick<LinkBytes, 'received'>
  prefetch: Prefetch
  follow: LogFollower
  logEnd: Pick<LogEnd, 'expect'>
  downloads: DownloadTally
  refusals: RefusalTally
  served: TrafficTally
  history: Pick<TrafficHistory, 'recent'>
  uses: TokenUses
  log: Logger
  /** Where clients reach this node. */
  url: string
  /** All public URLs of this node. */
  urls?: string[] | undefined
  version: string
}

export function reporting(settings: NodeSettings, parts: ReportingParts): HeartbeatSender {
  const { own, link, replica, keyring, logTime, mesh, cache, prefetch, follow, log, url, version } = parts
  const { node, key, publicKey } = own.current
  const witness = witnessOf({ id: node, publicKey: Buffer.from(publicKey).toString('base64url') })
  const witnessing = new Witnessing({ replica, self: witness, key, nowMs: Date.now })
  const learn = async (reply: HeartbeatReply) => {
    await witnessing
      .consider(reply.cosign)
      .catch((error: unknown) => log.warn(errorFields(error), 'a checkpoint was not cosigned'))
    follow.primaryIsAt(reply.logNumber ?? 0)
    parts.logEnd.expect(reply.logNumber ?? 0)
    // The list is complete: it contains every peer that the primary heard from lately.
    mesh.introduce(reply.peers, true)
    parts.census.known = reply.peers
    // In a large registry a run takes so long that the primary would take the node for offline.
    void prefetch.learn(reply.policies, reply.syncRequestedAt)
    if (!link.reachable) return
    void parts.roundTrip.measureIfDue()
    if (!isDeepStrictEqual(reply.repositories, own.current.repositories)) await follow.reloadVisible()
    const onRenewed = () => mesh.renew()
    await own.renew(reply.repositories, { link, keyring, logTime, logKey: replica.keys.newest, onRenewed })
  }
  const { sharedJoin } = settings
  return new HeartbeatSender({
    dir: settings.data,
    link,
    downloads: parts.downloads,
    refusals: parts.refusals,
    served: parts.served,
    uses: parts.uses,
    removal: parts.removal,
    status: () => ({
      position: replica.head,
      isBorrowing: replica.isBorrowing || undefined,
      refusesWrites: replica.refusal !== undefined || undefined,
      addresses: mesh.addresses.map((address) => address.replace(/\/p2p\/[^/]+$/, '')),
      url,
      urls: parts.urls,
      cache: { used: cache.used, limit: cache.limit },
      syncShortage: prefetch.shortage,
      syncFailures: prefetch.failures || undefined,
      syncIncomplete: prefetch.incomplete || undefined,
      peers: mesh.members().length,
      neighbours: parts.census.count(),
      version,
      site: settings.site,
      links: reportedLinks(mesh, settings),
      traffic: {
        fromPrimary: parts.primary.received,
        fromPeers: parts.blobs.received,
        toPeers: parts.blobs.served,
        toClients: parts.served.bytes,
      },
      recentTraffic: parts.history.recent(),
      region: settings.region,
      hub: settings.hub || undefined,
      contradiction: replica.contradiction,
      cosignature: witnessing.cosignature,
    }),
    learn,
    onReturn: () => mesh.redial(),
    rejoin: sharedJoin && hasJoinedItself(node) ? () => rejoin(link, own.current, sharedJoin.secret) : undefined,
    onError: (error) => link.reachable && log.warn(errorFields(error), 'the heartbeat was not taken'),
  })
}
