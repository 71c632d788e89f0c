/** The heartbeats of a node: it sends the `status` of all features to the primary, and acts on the reply. */

import { witnessOf } from '../../protocol/contract/log/cosignature.js'
import { advertisedUrl, clientUrls } from '../../protocol/http/origin.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import type { DownloadTally } from '../../protocol/process/observe/tally.js'
import type { TrafficTally } from '../../protocol/process/observe/traffic.js'
import { hasJoinedItself } from '../../protocol/registry/access/join-secret.js'
import type { TokenUses } from '../../protocol/registry/access/uses.js'
import type { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import type { KeptClient } from '../client-package/kept-client.js'
import { type NodeProcessParts, nodeFeature, type RunningNodeParts } from '../feature.js'
import type { LinkParts } from '../link/feature.js'
import { rejoin } from '../membership/identity.js'
import { Reassignment } from '../membership/reassignment.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { MeshParts } from '../mesh/feature.js'
import type { LogFollower } from '../news/follow.js'
import type { RecordGaps } from '../outdated/gaps.js'
import type { ReplicaParts } from '../replica/feature.js'
import type { Prefetch } from '../sync/prefetch.js'
import type { UnreportedHistory } from '../traffic/unreported-history.js'
import { type HeartbeatReply, HeartbeatSender } from './heartbeat.js'
import { Witnessing } from './witness.js'

interface HeartbeatNeeds extends NodeProcessParts, LinkParts, ReplicaParts, MeshParts {
  removal: NodeRemoval
  uses: TokenUses
  follow: LogFollower
  downloads: DownloadTally
  refusals: RefusalTally
  gaps: RecordGaps
  prefetch: Prefetch
  clientPackages: KeptClient
  served: TrafficTally
  unreported: UnreportedHistory | undefined
}

export const heartbeatFeature = nodeFeature<HeartbeatNeeds>({
  start: async (parts) => {
    const heartbeats = heartbeatSender(parts, reassignmentOf(parts))
    await heartbeats.start()
    parts.life.onClose(() => heartbeats.close())
  },
})

function reassignmentOf({ own, replica, state, follow, life, log }: HeartbeatNeeds): Reassignment {
  const reassignment = new Reassignment(own.current.repositories, {
    reload: (signal) => follow.reloadVisible(signal),
    onError: (error) => log.warn(errorFields(error), 'the records of other repositories are not loaded yet'),
  })
  life.onClose(() => reassignment.close())
  state.onChange((change) => {
    // A node that catches up gets old changes as it may see them today.
    if (change.kind !== 'access' || change.subject !== 'node' || change.id !== own.current.node || !replica.current)
      return
    const record = state.access('node', change.id)
    if (record) reassignment.note(record.repositories)
  })
  return reassignment
}

function heartbeatSender(parts: HeartbeatNeeds & RunningNodeParts, reassignment: Reassignment): HeartbeatSender {
  const { settings, program, own, link, replica, keyring, logTime, mesh, prefetch, follow, port, log } = parts
  const address = { ...settings, scheme: settings.tls ? 'https' : 'http', port } as const
  const constant = { url: advertisedUrl(address), urls: clientUrls(address), version: program.version }
  const { node, key, publicKey } = own.current
  const witness = witnessOf({ id: node, publicKey: Buffer.from(publicKey).toString('base64url') })
  const witnessing = new Witnessing({ replica, self: witness, key, nowMs: Date.now })
  const learn = async (reply: HeartbeatReply) => {
    await parts.primaryAddresses.learn(reply.address)
    await witnessing
      .consider(reply.cosign)
      .catch((error: unknown) => log.warn(errorFields(error), 'a checkpoint was not cosigned'))
    follow.primaryIsAt(reply.logNumber ?? 0)
    parts.gaps.end.expect(reply.logNumber ?? 0)
    // The list is complete: it contains every peer that the primary heard from lately.
    mesh.introduce(reply.peers, true)
    parts.census.known = reply.peers
    parts.census.seenAt = link.ways.known.way?.isProxied ? undefined : reply.seenAt
    // In a large registry a run takes so long that the primary would take the node for offline.
    void prefetch.learn(reply.policies, reply.syncRequestedAt)
    reassignment.note(reply.repositories)
    if (!link.reachable) return
    if (reply.clientTag !== undefined && !own.current.ephemeral) parts.clientPackages.hear(reply.clientTag)
    void parts.roundTrip.measureIfDue()
    if (!(await reassignment.load(reply.repositories))) return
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
    history: parts.unreported,
    uses: parts.uses,
    removal: parts.removal,
    status: () => ({ ...parts.status(), ...constant, cosignature: witnessing.cosignature }),
    learn,
    onReturn: () => mesh.redial(),
    rejoin: sharedJoin && hasJoinedItself(node) ? () => rejoin(link, own.current, sharedJoin.secret) : undefined,
    onError: (error) => link.reachable && log.warn(errorFields(error), 'the heartbeat was not taken'),
  })
}
