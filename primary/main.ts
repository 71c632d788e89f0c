/**
 * A primary, put together from its parts. `compose` reads from top to bottom as the architecture: storage and the signed log, people and
 * their rights, upstreams, repositories, the fleet, interfaces, and the two ports that answer.
 */

import { join } from 'node:path'
import { formats } from '../formats/index.js'
import { drainPorts } from '../protocol/app/drain.js'
import { type DestinationStream, errorFields, type Logger, logger } from '../protocol/observe/log.js'
import { openTracing } from '../protocol/observe/open-tracing.js'
import { observePart } from '../protocol/observe/part-metrics.js'
import { waitingRoom } from '../protocol/reading/waiting-room.js'
import type { Digest } from '../protocol/records/files.js'
import { Lifetime } from '../protocol/runtime/lifetime.js'
import type { PrimarySettings, RunningPart } from '../protocol/settings.js'
import { BackupWatch, defineVaultJobs } from './backups/jobs.js'
import { RepositoryRestores } from './backups/repository/job.js'
import { Escrow } from './backups/rescue/escrow.js'
import { type BlobRecovery, fetchMissing } from './backups/rescue/missing.js'
import { retryWhenNodesJoin } from './backups/rescue/report.js'
import { dropRestored } from './backups/restored/schema.js'
import { SnapshotPublisher } from './database/log/snapshots.js'
import { withDiskSpace } from './database/postgres/disk-space.js'
import { readiness } from './database/postgres/readiness.js'
import { openBuilds } from './delivery/builds/open.js'
import { openReleases } from './delivery/releases/open.js'
import { primaryDoctor } from './doctor/doctor.js'
import { openFleet } from './fleet/open.js'
import { openImports } from './import/open.js'
import { openMessages } from './integrations/messages/open.js'
import { openPlugins } from './integrations/plugins/open.js'
import { openWebhooks } from './integrations/webhooks/open.js'
import { openInterfaces } from './interfaces.js'
import { Jobs } from './jobs/jobs.js'
import { listen } from './listening.js'
import { primaryMetrics } from './metrics.js'
import { guard, isInHouse } from './network/guard.js'
import { Admission } from './packages/admission/admission.js'
import { openRepositories } from './packages/repositories/open.js'
import { maintainStore } from './packages/repositories/store-maintenance.js'
import { openRetentions } from './packages/retention/open.js'
import { openUpstreams } from './packages/upstream/open.js'
import { upstreamOptions } from './packages/upstream/options.js'
import { ExpiringCredentials } from './people/accounts/expiring.js'
import { type AccessControl, openAccessControl } from './people/open.js'
import { openAdvisories, readAdvisories } from './protection/advisories/open.js'
import { openWhoUses } from './protection/who-uses/open.js'
import { type ActiveRole, standBy } from './standby/standby.js'
import { moveJob } from './storage/content/move-job.js'
import { openStorage, type PrimaryStorage } from './storage/open.js'

const SNAPSHOT_MS = 10_000
const ESCROW_MS = 10_000
const EXPIRING_MS = 60_000
const MISSING_MS = 5_000
const BACKUPS_MS = 600_000

export interface PrimaryProgram {
  /** The package's folder, which holds the migrations. */
  root: string
  version: string
  /** Default: standard output. */
  logTo?: DestinationStream
}

export interface PrimaryRunning extends RunningPart {
  /** Set if it was generated at this start: to be shown once. */
  adminPassword: string | undefined
  /** Waits until `count` nodes are connected, or the time is up. Returns how many are. */
  listening(count: number, timeoutMs: number): Promise<number>
  /** Asks the nodes for blobs that records name and the content store lacks. */
  fetchMissing(onProgress: (done: BlobRecovery) => void): Promise<BlobRecovery>
}

export async function startPrimary(settings: PrimarySettings, program: PrimaryProgram): Promise<PrimaryRunning> {
  const log = logger('primary', settings.logLevel, program.logTo)
  const life = new Lifetime((failure, error) => log.warn(errorFields(error), failure))
  const { several } = settings
  if (several === undefined) return life.begin(() => compose(settings, program, log, life))
  const active = (role: ActiveRole, term: Lifetime) => compose(settings, program, log, term, role)
  return life.begin(() => standBy(settings, several, program, { log, life, compose: active }))
}

async function compose(
  settings: PrimarySettings,
  { root, version }: PrimaryProgram,
  log: Logger,
  life: Lifetime,
  role?: ActiveRole,
): Promise<PrimaryRunning> {
  const now = () => new Date().toISOString()
  const startedAtMs = Date.now()

  const allowed = guard(settings.upstreamAllow)
  const tracing = await openTracing(
    { part: 'primary', version, isInHouse: (host) => isInHouse(allowed, host) },
    log,
    life,
  )

  // Storage: keys, the database with its records, the content store, the signed log.
  const storage = await openStorage(settings, root, { log, life, now, role, tracing })
  life.onClose(await waitingRoom.useFolder(join(settings.data, 'reading')))
  const { keysDir, keys, pool, state, ledger, blobs, signing, pieceRequests } = storage

  const embedded = settings.databaseUrl === undefined ? join(settings.data, 'postgres') : undefined
  const databaseProblem = withDiskSpace(
    // The check fails while the ledger waits for the database.
    readiness(() => ledger.check(), 'The database does not answer'),
    embedded,
  )
  const contentProblem = readiness(() => storage.content.blobs.probe(), 'The bucket with the files does not answer')

  // People and machines that send requests, and what they may do.
  const outside = await upstreamOptions(settings)
  const access = await openAccessControl(settings, { storage, outside, log, life })
  const expiring = watchExpiring(settings, storage, access, log, life)

  // Records of builds, which learn of publishes on their way to the ledger.
  const builds = openBuilds(storage, log, life)

  // Validators and reviews, which stand between new versions and the ledger.
  const admission = new Admission({
    metadata: state,
    rows: storage.rows,
    ledger: builds.ledger,
    blobs,
    formats,
    now,
    ending: life.ending,
    onError: (error) => log.warn(errorFields(error), 'a repository was not prepared for its validators'),
  })

  // Upstreams: where remote repositories get their packages.
  const upstreams = await openUpstreams(settings, { storage, admission, outside, now, log, life })

  // Repositories, and the care for their bytes.
  const jobs = new Jobs({ pool, log, nowMs: Date.now })
  const snapshots = new SnapshotPublisher({ pool, blobs, signing, metadata: state, dir: settings.data })
  await snapshots.start()
  life.regularly(() => snapshots.refresh(state.head), SNAPSHOT_MS, 'no snapshot was made for new nodes')
  const keeps = (digest: Digest) => snapshots.has(digest)
  jobs.define(moveJob(storage.content, pool))
  const maintenance = maintainStore(settings, { storage, keeps, jobs })
  // While a primary runs, no restore does: an interrupted one left these tables.
  void dropRestored(pool).catch((error) => log.warn(errorFields(error), 'the tables of an interrupted restore remain'))
  const backups = new BackupWatch(settings, Date.now)
  defineVaultJobs(settings, backups, { storage, jobs, version, nowMs: Date.now })
  life.regularly(() => backups.refresh(), BACKUPS_MS, 'the place with the backups cannot be read')
  void backups.refresh().catch((error) => log.warn(errorFields(error), 'the place with the backups cannot be read'))
  const knownAdvisories = await readAdvisories(storage, log, life)
  const repositories = openRepositories(settings, {
    knownAdvisories,
    storage,
    access,
    upstreams,
    admission,
    jobs,
    now,
    log,
    life,
  })
  const repositoryRestores = new RepositoryRestores(backups, jobs)
  repositoryRestores.define(storage, repositories)

  // Sources of advisories, and the versions that they affect.
  const advisories = await openAdvisories(settings, {
    known: knownAdvisories,
    storage,
    upstreams,
    repositories,
    jobs,
    now,
    life,
  })

  // Imports from other registries.
  const imports = openImports({
    settings,
    pool,
    sealingKey: storage.sealingKey,
    metadata: state,
    blobs,
    ledger,
    formats,
    repositories,
    credentials: upstreams.credentials,
    access,
    outside,
    jobs,
    log,
    nowMs: Date.now,
  })

  // Receivers of events.
  const webhooks = openWebhooks(settings, {
    storage,
    access,
    repositories,
    outside,
    jobs,
    backups,
    expiring,
    log,
    life,
  })
  const subscriptions = await openMessages(settings, { storage, access, outside, log, life })
  const plugins = await openPlugins({ storage, repositories, jobs, outside, log, life })

  // The fleet, and what nodes can give back after a loss.
  const fleet = await openFleet(settings, { storage, access, upstreams, repositories, snapshots, webhooks, log, life })
  const whoUses = openWhoUses(settings, { storage, gate: access.gate, repositories, advisories, fleet, outside, life })
  const releases = openReleases({
    storage,
    gate: access.gate,
    repositories,
    lists: knownAdvisories.lists,
    readImages: whoUses.catchUp,
    now,
  })
  const retentions = openRetentions(settings, { storage, repositories, fleet, jobs, keptIn: releases.keptIn })
  const escrow = new Escrow({ pool, ledger, metadata: state, keys: keysDir, nowMs: Date.now })
  life.regularly(() => escrow.refresh(), ESCROW_MS, 'what changed was not sealed to the recovery key')
  const missing = { pool, blobs, pieceRequests, metadata: state }
  const retry = retryWhenNodesJoin(settings.data, pieceRequests, () => fetchMissing(missing, () => undefined))
  life.regularly(retry, MISSING_MS, 'what a rescue did not find was not looked for')

  // Interfaces: REST, the console, SCIM.
  const doctor = primaryDoctor(settings, {
    storage,
    advisories,
    upstreams,
    fleet,
    jobs,
    backups,
    webhooks,
    plugins,
    subscriptions,
    expiring,
    version,
    databaseProblem,
    contentProblem,
  })
  const interfaces = await openInterfaces(settings, {
    doctor,
    whoUses,
    builds,
    storage,
    access,
    upstreams,
    repositories,
    fleet,
    expiring,
    escrow,
    jobs,
    backups,
    repositoryRestores,
    retentions,
    releases,
    advisories,
    webhooks,
    subscriptions,
    imports,
    plugins,
    version,
    startedAtMs,
    ending: life.ending,
    log,
    life,
  })

  // Two ports: HTTP for clients, TLS for nodes.
  const metrics = primaryMetrics({
    advisories,
    plugins,
    storage,
    fleet,
    snapshots,
    maintenance,
    expiring,
    jobs,
    backups,
    webhooks,
    upstreams,
    traffic: repositories.traffic.own,
    databaseProblem,
    contentProblem,
  })
  observePart(metrics, settings.data, { version, fleet: keys.fleet })
  const ports = await listen(
    settings,
    {
      ...interfaces,
      state,
      gate: access.gate,
      console: access.accounts.consoleSessions,
      tls: keys.tls,
      fleet: fleet.endpoints,
      signer: storage.signer,
      registry: repositories.registry,
      traffic: repositories.traffic,
      metrics,
      tracing,
      log,
      health: () => ({
        part: 'primary',
        version,
        ...(role ? { role: 'active' } : {}),
        fleet: keys.fleet,
        number: state.head.number,
        alarms: fleet.nodes.alarms,
        database_behind: ledger.isBehind,
        ...(backups.isWatched ? { last_backup: backups.newestAt, backup_late: backups.isLate } : {}),
      }),
      ready: databaseProblem,
      impaired: async () => {
        const problem = await contentProblem()
        const bucket = problem && `${problem}. Publishing fails until it works again; files in the cache are served`
        return [bucket, advisories.problem].filter(Boolean).join('. ') || undefined
      },
    },
    life,
    role?.entrances,
  )
  jobs.start()
  await webhooks.start()
  life.onClose(() => jobs.close())
  const { clients, nodes, engine } = ports
  const chosen = { engine: engine.engine.name, engineReason: engine.reason }
  log.info({ port: clients.port, fleetPort: nodes.port, fleet: keys.fleet, ...chosen }, 'primary is ready')
  return {
    url: clients.url,
    adminPassword: access.adminPassword,
    drain: () => drainPorts(clients, nodes),
    close: () => life.close(),
    listening: (count, timeoutMs) => pieceRequests.waitForNodes(count, timeoutMs),
    fetchMissing: (onProgress) => fetchMissing(missing, onProgress),
  }
}

/** Reports credentials of machines before they expire, the certificates of both ports included. */
function watchExpiring(
  { tls }: PrimarySettings,
  { pool, keys }: PrimaryStorage,
  { accounts, providers }: AccessControl,
  log: Logger,
  life: Lifetime,
): ExpiringCredentials {
  const expiring = new ExpiringCredentials({
    directory: accounts.directory,
    providers,
    pool,
    certificates: new Map([
      ...(tls ? [["clients' port", tls.certFile] as const] : []),
      ["nodes' port", keys.tls.certFile],
    ]),
    onDue: ({ credential, of, until }) =>
      log.warn({ credential, of, until }, 'a credential expires soon, or has expired'),
    nowMs: Date.now,
  })
  life.regularly(() => expiring.refresh(), EXPIRING_MS, 'credentials that expire were not looked for')
  return expiring
}
