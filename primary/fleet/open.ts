/** The fleet as the primary runs it: who belongs to it, leases, reports about copies, and the endpoints that nodes call. */

import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import { issueCertificate } from '../../protocol/contract/trust/certificate.js'
import type { AddressBook } from '../../protocol/contract/wire/address-book.js'
import { clientUrls } from '../../protocol/http/origin.js'
import type { Logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import type { ClientPackages } from '../../protocol/rest/api/client-package.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { KeptPatches } from '../../protocol/stores/deltas/kept-patches.js'
import type { BaselinePublisher } from '../database/log/baselines.js'
import type { SigningKeys } from '../database/log/signing.js'
import type { RegistryEvent } from '../events/event.js'
import type { Admission } from '../packages/admission/admission.js'
import type { OpenRepositories } from '../packages/repositories/open.js'
import type { PrimaryUpstreams } from '../packages/upstream/open.js'
import type { AccessControl } from '../people/open.js'
import type { PrimaryStorage } from '../storage/open.js'
import { fleetAddress, signedAddressOf } from './address.js'
import { addressBookOf } from './address-book.js'
import { type BlobCopies, copiesOf } from './copies.js'
import { Fleet } from './fleet.js'
import { HistoryRecorder } from './history/recorder.js'
import { HoldingsSurvey } from './holdings-survey.js'
import { LeaseReturns } from './lease-returns.js'
import { Leases } from './leases.js'
import { LockSurveys } from './lock-surveys.js'
import { Nodes } from './nodes.js'
import { FleetPatches } from './patches.js'
import { RowLender } from './row-lender.js'
import type { SelfJoinedNodes, SelfJoinedOptions } from './self-joined.js'
import { offeredTunnels } from './tunnels.js'
import { onlyAt, type Whereabouts, type WhereaboutsOptions, whereabouts } from './whereabouts.js'
import { Witnesses } from './witnesses.js'

const CERTIFICATE_SECONDS = 24 * 3600
const KEPT_PATCHES_BYTES = 4 * 1024 ** 3
const GONE_NODES_MS = 15_000
const OLD_HISTORY_MS = 3_600_000

export interface OpenFleet {
  /** Members: they join, report and are removed here. */
  nodes: Nodes
  nodeHistory: HistoryRecorder
  addressBook: () => Promise<AddressBook>
  leases: Leases
  /** How many copies of the blobs there are, and where. */
  whereabouts: () => Promise<Whereabouts>
  /** Finds the machines that have a blob. */
  copiesOf: (digest: Digest) => Promise<BlobCopies>
  /** Lists the files that only one place has. */
  onlyAt: (place: string, page: { after?: string | undefined; limit: number }) => ReturnType<typeof onlyAt>
  lockSurveys: LockSurveys
  holdings: HoldingsSurvey
  witnesses: Witnesses
  patches: FleetPatches
  /** Answers below `/fleet/v1/`. */
  endpoints: Fleet
  /** Bytes of blobs that were sent to nodes. */
  blobBytes: () => number
}

export interface OpenFleetParts
  extends Pick<OpenRepositories, 'registry' | 'guessing' | 'downloads' | 'refusals' | 'traffic' | 'indexer'> {
  storage: PrimaryStorage
  access: AccessControl
  upstreams: PrimaryUpstreams
  admission: Admission
  baselines: BaselinePublisher
  webhooks: { reportNew(event: Omit<RegistryEvent, 'id' | 'time'>): void }
  log: Logger
  life: Lifetime
}

export async function openFleet(
  settings: PrimarySettings,
  parts: OpenFleetParts,
  clientPackages: ClientPackages,
): Promise<OpenFleet> {
  const { storage, access, upstreams, baselines, webhooks, log, life } = parts
  const { pool, state, rows, ledger, blobs, keys, signing, signer, pieceRequests, clock } = storage
  const { accounts, gate } = access
  const { registry, guessing, downloads, traffic, indexer, admission } = parts

  const urls = clientUrls({ ...settings, scheme: settings.tls ? 'https' : 'http' })
  const primary = {
    url: `https://${fleetAddress(settings, settings.fleetUrl)}`,
    get logKey() {
      return Buffer.from(signing.publicKeys.newest).toString('base64url')
    },
    tlsPin: keys.tls.pin,
    tunnels: offeredTunnels(settings),
  }
  const nodeHistory = new HistoryRecorder(pool, clock.nowMs)
  await nodeHistory.resume(storage.lastRanMs)
  const forgetOld = clock.whenSure(() => nodeHistory.forgetOld())
  life.regularly(forgetOld, OLD_HISTORY_MS, 'the old history of nodes was not removed')
  const nodes = new Nodes({
    pool,
    ledger,
    metadata: state,
    downloads,
    refusals: parts.refusals.pending,
    traffic,
    history: nodeHistory,
    lastUses: accounts.lastUses,
    primary,
    nowMs: clock.nowMs,
    onClock: (node, clockMs) => clock.hear(node, clockMs),
    onAlarm: ({ id, name }, sentence) => {
      log.error({ alarm: true, node: name }, sentence)
      webhooks.reportNew({ type: 'node.alarm', subject: name, data: { node: id, name, alarm: sentence } })
    },
  })
  const { joinSecret: secret } = settings
  const selfJoined =
    secret === undefined
      ? undefined
      : await openSelfJoined({ secret, primary, nodes, pool, ledger, metadata: state, nowMs: clock.nowMs }, parts)
  const leases = new Leases({
    metadata: state,
    ledger,
    grammar: (format) => formats.find(({ name }) => name === format)?.grammar,
    forbidden: (record) => admission.forbidsLeases(record),
    turn: accounts.directory.turn,
    nowMs: clock.nowMs,
  })
  admission.onStricter(() => leases.endForbidden('admission'))
  const leaseReturns = new LeaseReturns({
    metadata: state,
    rows,
    gate,
    ledger: admission,
    leases,
    blobs,
    maxUploadBytes: settings.maxUploadBytes,
    nowMs: clock.nowMs,
  })
  const holdings = new HoldingsSurvey()
  const lockSurveys = new LockSurveys()
  const witnesses = new Witnesses({ signer, keys: signing.publicKeys, nowMs: Date.now })
  const addressBook = addressBookOf(urls, () => nodes.list(), Date.now)

  const keptPatches = new KeptPatches(join(settings.data, 'patches'), KEPT_PATCHES_BYTES)
  life.onClose(() => keptPatches.close())
  const patches = new FleetPatches(upstreams.blobs, keptPatches)

  let blobBytes = 0
  const endpoints = new Fleet({
    pieceRequests,
    holdings,
    lockSurveys,
    keys: signing.publicKeys,
    pool,
    metadata: state,
    gate,
    blobs: upstreams.blobs,
    signer,
    members: nodes,
    address: signedAddressOf(signing.publicKeys.fleet, primary, () =>
      signing.lasting(new Date(clock.dateMs() + CERTIFICATE_SECONDS * 1000)),
    ),
    addressBook,
    clientPackages,
    selfJoined,
    witnesses,
    baselines,
    patches,
    rowLender: new RowLender({ pool, rows, metadata: state, signing, signer }),
    open: (record) => registry.screened(record),
    guessing: guessing && {
      open: (record) => guessing.registry.screened(record),
      memory: guessing.memory,
      drafts: upstreams.origin.drafts,
      membersOf: (record) => registry.members(record).map((member) => member.record),
      blobs,
    },
    listed: (record) => indexer.listed(record),
    buildIndexes: (record, set) => indexer.include(record, set),
    passes: (scope, digest, sees) => registry.passes(scope, digest, (member) => sees(member.scope)),
    leaseReturns,
    issue: (node) => certificateFor(node, signing, clock.dateMs()),
    authenticate: async (authorization, remote) => (await gate.authenticate(authorization, remote)).name,
    onBlobBytes: (bytes) => {
      blobBytes += bytes
    },
    nowMs: Date.now,
  })
  const copies: WhereaboutsOptions = {
    pool,
    holdings,
    has: (digest) => blobs.has(digest),
    keyOf: (scope) => state.scope(scope)?.key,
  }
  return {
    nodes,
    nodeHistory,
    addressBook,
    leases,
    whereabouts: () => whereabouts(copies),
    copiesOf: (digest) => copiesOf(copies, digest),
    onlyAt: (place, page) => onlyAt(copies, place, page),
    holdings,
    lockSurveys,
    witnesses,
    patches,
    endpoints,
    blobBytes: () => blobBytes,
  }
}

async function openSelfJoined(
  options: SelfJoinedOptions,
  { storage, log, life }: OpenFleetParts,
): Promise<SelfJoinedNodes> {
  const nodes = new (await import('./self-joined.js')).SelfJoinedNodes(options)
  const forgetGone = async () => {
    // Just after a leap of the clock, every node seems to have been silent for long.
    if (storage.clock.leapMs !== 0) return
    for (const node of await nodes.forgetGone()) log.info({ node }, 'a node is gone, and has left the list')
  }
  life.regularly(forgetGone, GONE_NODES_MS, 'nodes that are gone were not taken off the list')
  return nodes
}

/** Peers judge a node by this certificate. Only that of an ephemeral node names the key, since its record is shared. */
function certificateFor(node: NodeRecord, signing: SigningKeys, nowMs: number): Promise<string> {
  const iat = Math.floor(nowMs / 1000)
  const exp = iat + CERTIFICATE_SECONDS
  return issueCertificate(signing.lasting(new Date(exp * 1000)), {
    fleet: signing.publicKeys.fleet,
    sub: node.id,
    name: node.name,
    peer: node.peer,
    repositories: node.repositories,
    iat,
    exp,
    ...(node.ephemeral ? { key: node.publicKey } : {}),
  })
}
