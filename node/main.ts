/**
 * Composes a node. It joins the parts in this order: identity, link to the primary, replica, cache and mesh, gate,
 * repositories (each a remote of the primary), and the port for clients. A node starts without its primary.
 */

import { join } from 'node:path'
import { formats } from '../formats/index.js'
import { FLEET } from '../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../protocol/contract/records/repositories.js'
import type { Keyring } from '../protocol/contract/trust/certificate.js'
import { publicKeyObject } from '../protocol/contract/trust/raw-key.js'
import { shortageSentence } from '../protocol/contract/wire/sync-policy.js'
import { advertisedUrl, clientUrls } from '../protocol/http/origin.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { drainPorts } from '../protocol/process/app/drain.js'
import { keepingWarnings } from '../protocol/process/observe/kept-warnings.js'
import { type DestinationStream, errorFields, type Logger, logger } from '../protocol/process/observe/log.js'
import { Metrics } from '../protocol/process/observe/metrics.js'
import { observePart } from '../protocol/process/observe/part-metrics.js'
import { DownloadTally } from '../protocol/process/observe/tally.js'
import { openTracing } from '../protocol/process/observe/traces/open.js'
import type { NodeSettings, RunningPart } from '../protocol/process/settings.js'
import { Gate } from '../protocol/registry/access/gate.js'
import { isWithinLimits } from '../protocol/registry/access/rule.js'
import { TokenUses } from '../protocol/registry/access/uses.js'
import { observeAdvisories } from '../protocol/registry/advisories/gauges.js'
import { openCatalogue } from '../protocol/registry/catalogue/open.js'
import { openAbsences } from '../protocol/registry/kinds/remote/absences.js'
import { ListingCache } from '../protocol/registry/kinds/remote/listings.js'
import { RefusalTally } from '../protocol/registry/rules/refusal-tally.js'
import { openCaches } from '../protocol/registry/serving/caches.js'
import { openRegistry } from '../protocol/registry/serving/open.js'
import type { Registry } from '../protocol/registry/serving/registry.js'
import type { RegistryOptions } from '../protocol/registry/serving/registry-options.js'
import { artifactoryWrites } from '../protocol/rest/foreign/artifactory/dialect.js'
import { Lifetime } from '../protocol/runtime/lifetime.js'
import { Prover } from '../protocol/stores/proofs/prover.js'
import { passwordAtPrimary, readOnly } from './access/accounts.js'
import { openAdvisories } from './advisories/kept-lists.js'
import { nodeAhead } from './ahead/feature.js'
import { machineDisk } from './disk/machine-disk.js'
import { reporting } from './heartbeat/reporting.js'
import { publishing } from './lease/publishing.js'
import { RoundTrip } from './link/round-trip.js'
import { OwnIdentity } from './membership/own-identity.js'
import { NodeRemoval } from './membership/removal.js'
import { openTransfers } from './mesh/feature.js'
import { NeighbourCensus } from './mesh/neighbour-census.js'
import type { EntitlementCheck } from './mesh/serving/blob-server.js'
import { cachedEntitlement } from './mesh/serving/entitlements.js'
import { news } from './news/feature.js'
import { LinkIndexProgress } from './origin/index-progress.js'
import { openPrimaryOrigin } from './origin/open.js'
import { openOutdated } from './outdated/open.js'
import { forward } from './pushes/forward.js'
import { openPushes } from './pushes/open.js'
import { openStores } from './replica/feature.js'
import type { SystemClock } from './replica/knowledge.js'
import { incompleteRecordsError } from './repositories/incomplete-records.js'
import { openRepositories } from './repositories/kinds.js'
import type { BuildStepWatch } from './serving/build-step.js'
import { gauges } from './serving/gauges.js'
import { openClientPort } from './serving/open.js'
import { LockReporter } from './sync/lock-reporter.js'
import { Prefetch } from './sync/prefetch.js'
import { openTraffic } from './traffic/feature.js'
import { KeptDownloads } from './traffic/kept-downloads.js'

const KEEP_DOWNLOADS_MS = 5_000
const MAX_COUNTED_PATHS = 100_000

export interface NodeProgram {
  version: string
  /** Default: the machine's clock. */
  clock?: SystemClock
  /** Default: standard output. */
  logTo?: DestinationStream
  /** Set if the node serves one step of a build. */
  buildStep?: BuildStepWatch | undefined
  /** The node serves a single command. In a large fleet it reads the records of packages at the primary, and never loads them all. */
  onlyBorrows?: boolean
  /** Length of the log from which a fleet counts as large. Default: 10,000 changes. */
  far?: number
}

export async function startNode(settings: NodeSettings, program: NodeProgram): Promise<RunningPart> {
  const log = logger('node', settings.logLevel, keepingWarnings(settings.data, program.logTo))
  const life = new Lifetime((failure, error) => log.warn(errorFields(error), failure))
  return life.begin(() => compose(settings, program, log, life))
}

async function compose(
  settings: NodeSettings,
  { version, clock, buildStep, onlyBorrows = false, far }: NodeProgram,
  general: Logger,
  life: Lifetime,
): Promise<RunningPart> {
  // Identity, and the link to the primary
  const own = await OwnIdentity.open(settings)
  const self = own.current
  const log = general.child({ node: self.name })
  const alarm = (sentence: string) => log.error({ alarm: true }, sentence)
  const tracing = await openTracing({ part: 'node', version, name: self.name }, log, life)

  const link = own.link()
  life.onClose(() => link.close())

  const { cache, pending, borrowed, replica } = await openStores(settings, { self, link, clock, alarm, log, life })
  const { state } = replica
  const removal = await NodeRemoval.open(settings.data, self.node, state)
  const prover = new Prover({ log: replica.heldLog, metadata: state, keys: replica.keys })
  const logTime = () => replica.logTime
  const keyring: Keyring = {
    fleet: self.fleet,
    get keys() {
      return replica.keys.at(logTime()).map(publicKeyObject)
    },
  }

  // Mesh, and the blobs that it transfers
  const holds = (record: RepositoryRecord) => isWithinLimits(own.current.repositories, record)
  const covers = (repositories: readonly string[], scope: string) => {
    const repository = state.scope(scope)
    return scope === FLEET || (repository !== undefined && isWithinLimits(repositories, repository))
  }
  const isStale = (scope: string) => {
    const repository = state.scope(scope)
    return repository !== undefined && gate.stale(repository) !== undefined
  }
  const recordedFor = cachedEntitlement(
    async ({ repositories }, scope, digest) => {
      if (!covers(repositories, scope)) return undefined
      const passes = await registry.passes(scope, digest, (member) => isWithinLimits(repositories, member))
      return logSources.baselines.held(scope, digest) ?? (passes ? replica.held(scope, digest) : undefined)
    },
    () => state.head.epoch * 2 ** 40 + state.head.number,
  )
  const entitled: EntitlementCheck = (...asked) => (isStale(asked[1]) ? undefined : guard.forPeer(recordedFor, asked))
  const transfers = openTransfers(settings, {
    ...{ own, link, keyring, replica, cache, entitled, holds, covers, tracing, log, life },
  })
  const { limits, mesh, primary, patches, blobs } = transfers

  // Sources of the log
  const logSources = news(settings, {
    replica,
    borrowing: { borrowed, mayBorrow: () => pending.entries.length === 0, onlyBorrows, far },
    mesh,
    link,
    cache,
    repositories: () => own.current.repositories,
    covers,
    isStale,
    fleet: self.fleet,
    isEphemeral: self.ephemeral === true,
    blobs,
    holds,
    onNotice: (notice) => lockReporter.receive(notice),
    onGap: () => gaps.end.requireHighest(),
    onRefused: () => gaps.end.ask(),
    onAdopted: () => {
      mesh.review()
      prefetch
        .recheck()
        .catch((error: unknown) =>
          log.warn(errorFields(error), 'could not check which files the sync policies require'),
        )
    },
    log,
    life,
  })
  // Access control
  const uses = new TokenUses()
  const gate = new Gate(
    state,
    { verify: (user, password, remote) => passwordAtPrimary(link, user, password, remote) },
    {
      anonymousReads: settings.anonymous,
      nowMs: () => replica.nowMs,
      isTimeKnown: () => replica.isTimeKnown,
      stale: (repository) => removal.reason ?? replica.stale(repository),
      formats,
      uses,
    },
  )
  const accounts = readOnly(state)
  const downloads = new DownloadTally(MAX_COUNTED_PATHS)
  const refusals = new RefusalTally()
  const keptDownloads = new KeptDownloads(settings.data, downloads, machineDisk)
  await keptDownloads.load()
  life.onClose(() => keptDownloads.keep())
  life.regularly(() => keptDownloads.keepIfDue(performance.now()), KEEP_DOWNLOADS_MS, 'download counts were not kept')
  const metrics = new Metrics('node')
  // Bytes that reach the node past the mesh, which counts all others.
  const relayed = { fromPrimary: 0, fromUpstreams: 0 }
  const passes: Registry['passes'] = (scope, digest) => registry.passes(scope, digest)
  const fetchSoon: Prefetch['fetchSoon'] = (file, scope) => prefetch.fetchSoon(file, scope)
  const pushes = await openPushes(settings.data, { cache, replica, holds, passes, fetchSoon, log, life })
  const forwarding = (request: HttpRequest, changesNothing = false) =>
    forward(buildStep?.mark(request) ?? request, {
      link,
      pushes,
      // A node that cannot store the change does not answer the next read from its own records.
      reached: async (position, timeoutMs) =>
        changesNothing || (replica.refusal !== undefined && gaps.isInLog) || replica.reached(position, timeoutMs),
      onDownload: (bytes) => {
        relayed.fromPrimary += bytes
      },
    })
  // Repositories, and publishes under leases
  const publishes = await publishing(settings, {
    self,
    pending,
    replica,
    mesh,
    link,
    blobs,
    limits,
    holds,
    covers: (certificate, scope) => covers(certificate.repositories, scope),
    log,
    alarm,
    life,
    isBehind: () => gaps.isInLog,
    refuseOutdated: (record) => guard.refuse({ repositories: [record], writes: true }),
    handle: (request) => registry.handle(request),
  })
  const indexed = new Set(formats.filter((one) => one.indexSets || one.upstream?.indexSets).map(({ name }) => name))
  const advisories = await openAdvisories(settings.data, { state, blobs, cache, nowMs: () => replica.nowMs, log, life })
  observeAdvisories(metrics, state, advisories.lists)
  const { gaps, guard } = openOutdated({
    replica,
    link,
    lists: advisories.lists,
    removal,
    ask: (signal) => logSources.follow.askPrimary(signal),
    forward: forwarding,
    holds,
    hasPending: ({ scope }) => pending.moving.some((entry) => entry.scope === scope),
    holdsAll: () => own.current.repositories.includes('*'),
    anonymous: settings.anonymous,
    recordsDownloads: buildStep !== undefined,
    life,
  })
  const absences = openAbsences(join(settings.data, 'absences'), log, life)
  const caches = await openCaches(settings, life, settings.cacheBytes / 5)
  const listings = new ListingCache(caches.memory.listings)
  const origin = await openPrimaryOrigin(settings.data, {
    ...{ link, replica, blobs, patches, relayed, mesh, limits, life },
    covers: ({ repositories }, scope) => covers(repositories, scope) && !isStale(scope),
    open: (scope) => {
      const record = state.scope(scope)
      return record?.type === 'remote' && holds(record) ? registry.repository(record, gate.anonymous) : undefined
    },
  })
  const isCurrent = () => !guard.hasGaps && !replica.isBorrowing
  const ahead = settings.lookAhead ? nodeAhead({ ...origin, link, blobs, isCurrent, life }) : undefined
  const serving: RegistryOptions = {
    advisories,
    publicUrls: settings.publicUrls,
    metadata: state,
    access: gate,
    accounts: () => accounts,
    urlKeys: {
      fleet: self.fleet,
      own: () => ({
        key: self.key,
        node: self.node,
        certificate: self.ephemeral ? own.current.certificate : undefined,
      }),
      primary: () => replica.keys.at(logTime()),
      logTime,
      nowMs: () => replica.nowMs,
    },
    formats,
    ...openRepositories({
      replica,
      primary: origin,
      blobs,
      hosted: publishes.hosted,
      absences,
      listings,
      onListingRead: (scope, name) => prefetch.noteListingRead(scope, name),
    }),
    indexProgress: new LinkIndexProgress({
      state,
      formats,
      link,
      pending: {
        get entries() {
          return pending.moving
        },
      },
      reached: (position, timeoutMs) => replica.reached(position, timeoutMs),
    }),
    holds,
    primary: {
      get reachable() {
        return link.reachable
      },
      forward: async (request, about) => (about && (await publishes.pass(request, about))) ?? forwarding(request),
      ...publishes.own,
    },
    outdated: guard,
    refusals,
    dialect: artifactoryWrites,
    count: (record, path, times, by) => {
      const { scope, format } = record
      const atMs = by && replica.isTimeKnown ? Math.ceil(replica.nowMs) : undefined
      downloads.add(scope, path, times, by && { user: by.user, address: by.address, atMs })
      buildStep?.note(state, record, path, registry.members(record))
      if (indexed.has(format)) prefetch.noteIndexRead(scope, path)
    },
    holders: async (digest) => [...pending.holders(digest), ...(await replica.holders(digest))],
    onError: (error, request) => log.error({ id: request.id, ...errorFields(error) }, 'request failed'),
    doubted: (error) => incompleteRecordsError(error, replica.isComplete),
    ...caches,
    listings,
  }
  const registry: Registry = openRegistry(serving, ahead).registry
  const lockReporter = new LockReporter({
    node: self.node,
    link,
    reached: (position, timeoutMs) => replica.reached(position, timeoutMs),
    metadata: state,
    formats,
    open: (record, principal) => registry.repository(record, principal),
    blobs: publishes.blobs,
    onError: (error) => log.info(errorFields(error), 'the primary could not be told what of a lock file is here'),
  })
  life.onClose(() => lockReporter.close())
  // Started after the registry, whose rules decide what peers may have.
  await mesh.start()
  life.onClose(() => mesh.close())

  const prefetch = new Prefetch({
    metadata: state,
    blobs: publishes.blobs,
    openListing: (scope, name, blob) => origin.listings.open(scope, name, blob),
    passes,
    arrived: () => pushes.settled(),
    pins: cache,
    onLastPin: (pinned) => log.warn({ pinned }, 'sync policies pin too many files; further files can be evicted'),
    formats,
    room: cache,
    onShortage: (shortage) => log.warn(shortage, shortageSentence(shortage)),
    isPostponed: () => replica.isBorrowing,
    now: () => new Date(),
    onError: (error) => log.warn(errorFields(error), 'a blob could not be fetched ahead; it is tried again'),
  })
  state.onChange((change) => prefetch.apply(change))
  life.onClose(() => prefetch.close())

  const catalogue = await openCatalogue({
    folder: join(settings.data, 'catalogue'),
    state,
    registry,
    formats,
    isPostponed: () => replica.isBorrowing,
    log,
    life,
  })

  const counted = { ...transfers, relayed, siteArrivals: origin.site }
  gauges(metrics, { ...counted, ...logSources, replica, link, cache, pending })
  const { served, history } = await openTraffic(settings.data, { ...counted, metrics, life })
  observePart(metrics, settings.data, { version, fleet: self.fleet, name: self.name })

  // Port for clients
  const connections = { census: new NeighbourCensus(mesh, settings.site), roundTrip: new RoundTrip(link) }
  const { listening, engine } = await openClientPort(settings, {
    ...{ self, version, removal, link, mesh, ...connections, replica, borrowed, pending, publishes, prefetch },
    ...{ gate, gaps, guard, holds, registry, catalogue, prover, advisories, forwarding },
    ...{ served, metrics, tracing, log, life },
  })
  const address = { ...settings, scheme: settings.tls ? 'https' : 'http', port: listening.port } as const

  // Everything is in place: report to the primary, and follow the log
  const heartbeats = reporting(settings, {
    ...connections,
    own,
    removal,
    link,
    replica,
    keyring,
    logTime,
    mesh,
    cache,
    blobs,
    primary,
    prefetch,
    follow: logSources.follow,
    logEnd: gaps.end,
    downloads,
    refusals,
    served,
    history,
    uses,
    log,
    url: advertisedUrl(address),
    urls: clientUrls(address),
    version,
  })
  state.onChange((change) => change.kind === 'access' && change.subject === 'node' && mesh.review())
  replica.start()
  logSources.start()
  gaps.start()
  void advisories.lists.start()
  await heartbeats.start()
  life.onClose(() => heartbeats.close())
  publishes.start()
  log.info(
    {
      port: listening.port,
      peer: mesh.self,
      number: state.head.number,
      engine: engine.engine.name,
      engineReason: engine.reason,
    },
    'node is ready',
  )
  return { url: listening.url, drain: () => drainPorts(listening), idle: () => life.idle(), close: () => life.close() }
}
