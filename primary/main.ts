/** Starts a primary: opens its features (features.ts), puts REST and the console over them, and opens the two ports that answer. */

import { formats } from '../formats/index.js'
import { drainPorts } from '../protocol/process/app/drain.js'
import { keepingWarnings } from '../protocol/process/observe/kept-warnings.js'
import { errorFields, type Logger, logger } from '../protocol/process/observe/log.js'
import { Metrics } from '../protocol/process/observe/metrics.js'
import { observePart } from '../protocol/process/observe/part-metrics.js'
import { openTracing } from '../protocol/process/observe/traces/open.js'
import type { PrimarySettings } from '../protocol/process/settings.js'
import { Lifetime } from '../protocol/runtime/lifetime.js'
import { PrimaryClock } from './database/log/clock.js'
import { DECLARED, FEATURES, type PrimaryParts } from './features.js'
import { openInterfaces } from './interfaces.js'
import { listen } from './listening.js'
import { guard, isInHouse } from './network/guard.js'
import { upstreamOptions } from './packages/upstream/options.js'
import type { PrimaryProgram, PrimaryRunning } from './running.js'
import { observeRole } from './standby/role-metric.js'
import { type ActiveRole, standBy } from './standby/standby.js'
import { workerInProcess } from './worker.js'

export async function startPrimary(settings: PrimarySettings, program: PrimaryProgram): Promise<PrimaryRunning> {
  const log = logger('primary', settings.logLevel, keepingWarnings(settings.data, program.logTo))
  const life = new Lifetime((failure, error) => log.warn(errorFields(error), failure))
  const { several } = settings
  if (several === undefined) return life.begin(() => compose(settings, program, log, life))
  const active = (role: ActiveRole, term: Lifetime) => compose(settings, program, log, term, role)
  return life.begin(() => standBy(settings, several, program, { log, life, compose: active }))
}

async function compose(
  settings: PrimarySettings,
  { root, version, passwordCost, showPassword, clocks, startWorker = workerInProcess }: PrimaryProgram,
  log: Logger,
  life: Lifetime,
  role?: ActiveRole,
): Promise<PrimaryRunning> {
  const startedAtMs = Date.now()
  const clock = new PrimaryClock(clocks)
  const now = () => new Date(clock.dateMs()).toISOString()
  const allowed = guard(settings.upstreamAllow)
  const tracing = await openTracing(
    { part: 'primary', version, isInHouse: (host) => isInHouse(allowed, host) },
    log,
    life,
  )
  const outside = await upstreamOptions(settings)
  const parts = await FEATURES.open({
    settings,
    root,
    version,
    declared: DECLARED,
    features: FEATURES,
    startedAtMs,
    log,
    life,
    clock,
    now,
    nowMs: clock.nowMs,
    role,
    tracing,
    formats,
    outside,
    startWorker,
    passwordCost,
    showPassword,
  })
  const { storage, fleet } = parts
  const interfaces = await openInterfaces(parts)

  const metrics = new Metrics('primary')
  observeRole(metrics, true)
  FEATURES.observe(parts, metrics)
  observePart(metrics, settings.data, { version, fleet })

  const { clients, nodes, engine } = await listen(
    settings,
    {
      ...interfaces,
      buildCaches: (request) => parts.cacheAnswers.handle(request),
      scim: parts.scim,
      signedIn: parts.signedIn,
      state: parts.metadata,
      gate: parts.gate,
      console: parts.accounts.consoleSessions,
      tls: storage.keys.tls,
      fleet: parts.fleetPort,
      signer: storage.signer,
      registry: parts.registry,
      traffic: parts.traffic,
      metrics,
      tracing,
      log,
      clientOffer: parts.clientPackages.known,
      health: () => healthOf(parts),
      ready: parts.databaseProblem,
      impaired: () => FEATURES.impairments(parts),
    },
    life,
    role?.entrances,
  )
  await FEATURES.start(parts)
  const chosen = { engine: engine.engine.name, engineReason: engine.reason }
  log.info({ port: clients.port, fleetPort: nodes.port, fleet, ...chosen }, 'primary is ready')
  return {
    url: clients.url,
    drain: () => drainPorts(clients, nodes),
    idle: () => life.idle(),
    close: () => life.close(),
    listening: (count, timeoutMs) => storage.pieceRequests.waitForNodes(count, timeoutMs),
    fetchMissing: parts.fetchMissingBlobs,
  }
}

export type PrimaryHealth = ReturnType<typeof healthOf>

function healthOf({ storage, version, role, fleet, metadata, nodes, ledger, backups }: PrimaryParts) {
  return {
    part: 'primary',
    version,
    ...(role ? { role: 'active' } : {}),
    fleet,
    number: metadata.head.number,
    store_damaged: storage.content.alarm.isRaised,
    alarms: Number(storage.content.alarm.isRaised) + nodes.alarms,
    database_behind: ledger.isBehind,
    ...(backups.isWatched ? { last_backup: backups.newestAt, backup_late: backups.isLate } : {}),
  }
}
