/**
 * Composes the parts that let a node publish on its own: leased names, pending changes, copies at peers, and copies of peers' changes here.
 */
import { join } from 'node:path'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { NodeCertificate } from '../../protocol/contract/trust/certificate.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import type { HostedParts } from '../../protocol/registry/kinds/hosted.js'
import type { PrimaryForwarder } from '../../protocol/registry/serving/forwarding.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeIdentity } from '../membership/identity.js'
import type { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import type { Mesh } from '../mesh/mesh.js'
import type { Replica } from '../replica/replica.js'
import { TemporaryBodies } from './bodies.js'
import { ReceivedBlobs } from './bytes.js'
import { PeerCopies } from './copies.js'
import { Leasing } from './leasing.js'
import type { Pending } from './pending.js'
import { PublishForwarder } from './publish-forwarder.js'
import { LeaseReplication } from './replication.js'
import { PendingReturner } from './returning.js'
import { UndeliveredCopies } from './undelivered.js'

/** Size of a form besides its file. */
const FORM_BYTES = 33_554_432
/** The shortest time for which a primary keeps removed files. */
const RESTORE_MS = 82_800_000

const MOST_REASONS = 100

export interface PublishingParts {
  self: NodeIdentity
  pending: Pending
  replica: Replica
  mesh: Mesh
  link: PrimaryLink
  blobs: NodeBlobs
  limits: BandwidthLimits
  /** True if this node holds the repository. */
  holds: (record: RepositoryRecord) => boolean
  covers: (certificate: NodeCertificate, scope: string) => boolean
  log: Logger
  alarm: (sentence: string) => void
  life: Lifetime
  /** True while the node lacks changes of a primary that answers. */
  isBehind: () => boolean
  /** Throws `unavailable` if the rights or rules of the repository may be outdated here. */
  refuseOutdated: (record: RepositoryRecord) => void
  /** Answers a request to a repository. */
  handle: (request: HttpRequest) => Promise<Reply> | Reply | undefined
}

export interface Publishing {
  /** The node's blobs together with those published here. */
  blobs: ReceivedBlobs
  hosted: HostedParts
  /** Decides which requests this node answers itself. */
  own: Required<Pick<PrimaryForwarder, 'takes' | 'copies' | 'keep'>>
  /** Passes a request to the node of this site that has the name on lease, if there is one. */
  pass: PublishForwarder['pass']
  /** Reasons for which the primary refuses pending changes. */
  readonly refused: string[]
  /** Starts returning pending changes to the primary and copying them to peers. */
  start(): void
}

export async function publishing(settings: NodeSettings, parts: PublishingParts): Promise<Publishing> {
  const { self, pending, replica, mesh, link, limits, holds, covers, log, alarm, life, handle } = parts
  const { state } = replica
  const blobs = new ReceivedBlobs(pending.disk, parts.blobs)
  await blobs.start()
  const spreading = new LeaseReplication({
    node: self.node,
    key: self.key,
    mesh,
    pending,
    metadata: state,
    bytes: blobs,
    covers,
    limits,
    onError: (error) => log.warn(errorFields(error), 'peers could not be given copies of what waits for the primary'),
  })
  const folder = join(settings.data, 'pending', 'undelivered')
  const undelivered = new UndeliveredCopies({ folder, pending, state, holds, onAlarm: alarm })
  await undelivered.start()
  const leasing = new Leasing({
    node: self.node,
    pending,
    state,
    // While the time is unknown, any lease may have ended.
    nowMs: () => (replica.isTimeKnown ? replica.nowMs : Number.POSITIVE_INFINITY),
    isComplete: () =>
      replica.current && !replica.isBorrowing && replica.isTimeKnown && replica.contradiction === undefined,
    holds,
    copying: spreading,
    undelivered,
    onAlarm: alarm,
  })
  await leasing.start()
  life.onClose(() => leasing.close())
  // Pending changes lie on top of the node's own rows, so a node that borrows its rows takes none.
  const keepsCopies: typeof holds = (record) => holds(record) && !replica.isBorrowing
  if (!self.ephemeral)
    new PeerCopies({ mesh, pending, leasing, metadata: state, bytes: blobs, holds: keepsCopies, limits }).start()
  const { maxUploadBytes } = settings
  const maxBytes = maxUploadBytes + FORM_BYTES
  const bodies = new TemporaryBodies(join(settings.data, 'pending', 'bodies'), maxBytes)
  await bodies.start()
  const returning = new PendingReturner({
    pending,
    leasing,
    link,
    bytes: blobs,
    reached: (position, timeoutMs) => replica.reached(position, timeoutMs),
    keep: (bytes) => parts.blobs.take(bytes.read(), bytes.size),
    isBehind: parts.isBehind,
    nowMs: () => performance.now(),
    onAlarm: alarm,
    onError: (error) =>
      link.reachable && log.warn(errorFields(error), 'what waits for the primary was not brought back'),
  })
  const passing = new PublishForwarder({ node: self.node, mesh, metadata: state, pending, handle, maxBytes })
  passing.start()
  const now = () => new Date(replica.nowMs).toISOString()
  return {
    blobs,
    hosted: { blobs, ledger: leasing, now, maxUploadBytes, restoreMs: RESTORE_MS },
    own: {
      takes: (record, name) => {
        // The primary would send the client back to this node.
        if (leasing.hasLease(record, name)) parts.refuseOutdated(record)
        return leasing.takes(record, name)
      },
      copies: (record, name) => leasing.copies(record, name),
      keep: (body) => bodies.keep(body),
    },
    pass: (request, about) => passing.pass(request, about),
    get refused() {
      return [...new Set([...returning.refused.values(), ...undelivered.reasons])].slice(0, MOST_REASONS)
    },
    start: () => {
      returning.start()
      life.onClose(() => returning.close())
      spreading.start()
      life.onClose(() => spreading.close())
    },
  }
}
