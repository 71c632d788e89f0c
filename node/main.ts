/**
 * Starts a node: reads its identity or joins the fleet, opens its features (features.ts), opens the port for clients, and starts the
 * features. A node that has an identity starts without its primary.
 */

import { drainPorts } from '../protocol/process/app/drain.js'
import { keepingWarnings } from '../protocol/process/observe/kept-warnings.js'
import { errorFields, type Logger, logger } from '../protocol/process/observe/log.js'
import { Metrics } from '../protocol/process/observe/metrics.js'
import { observePart } from '../protocol/process/observe/part-metrics.js'
import { openTracing } from '../protocol/process/observe/traces/open.js'
import type { NodeSettings, RunningPart } from '../protocol/process/settings.js'
import { Lifetime } from '../protocol/runtime/lifetime.js'
import type { NodeProcessParts } from './feature.js'
import { NODE_FEATURES, type NodeParts } from './features.js'
import { type LaterParts, laterAmong } from './later-parts.js'
import { OwnIdentity } from './membership/own-identity.js'
import type { NodeProgram } from './program.js'
import { openClientPort } from './serving/open.js'
import { type VisibleRepository, visibleRepositories } from './serving/visible-repositories.js'

/** A program that has started a node in its own process can ask it without HTTP. */
export interface RunningNode extends RunningPart {
  /** The fields that the features add to `/health`. */
  health(): Record<string, unknown>
  visibleRepositories(token: string | undefined): Promise<VisibleRepository[]>
}

export async function startNode(settings: NodeSettings, program: NodeProgram): Promise<RunningNode> {
  const log = logger('node', settings.logLevel, keepingWarnings(settings.data, program.logTo))
  const life = new Lifetime((failure, error) => log.warn(errorFields(error), failure))
  return life.begin(() => compose(settings, program, log, life))
}

async function compose(
  settings: NodeSettings,
  program: NodeProgram,
  general: Logger,
  life: Lifetime,
): Promise<RunningNode> {
  const { version } = program
  const own = await OwnIdentity.open(settings)
  const self = own.current
  const log = general.child({ node: self.name })
  const alarm = (sentence: string) => log.error({ alarm: true }, sentence)
  const tracing = await openTracing({ part: 'node', version, name: self.name }, log, life)
  const parts = await openFeatures({ settings, program, own, self, log, alarm, tracing, life })

  const metrics = new Metrics('node')
  NODE_FEATURES.observe(parts, metrics)
  observePart(metrics, settings.data, { version, fleet: self.fleet, name: self.name })

  const { listening, engine } = await openClientPort(settings, {
    ...parts,
    version,
    metrics,
    reports: {
      health: () => NODE_FEATURES.health(parts),
      unready: () => NODE_FEATURES.unready(parts),
      impairments: () => NODE_FEATURES.impairments(parts),
      checks: (visit) => NODE_FEATURES.checks(parts, visit),
    },
  })
  const { port, url } = listening
  await NODE_FEATURES.start({ ...parts, port, status: () => NODE_FEATURES.status(parts) })
  const chosen = { engine: engine.engine.name, engineReason: engine.reason }
  log.info({ port, peer: parts.mesh.self, number: parts.state.head.number, ...chosen }, 'node is ready')
  return {
    url,
    health: () => NODE_FEATURES.health(parts),
    visibleRepositories: (token) => visibleRepositories(parts, token),
    drain: () => drainPorts(listening),
    idle: () => life.idle(),
    close: () => life.close(),
  }
}

/** Peers send requests before all features are open, so `later` knows each part as soon as it exists. */
function openFeatures(given: Omit<NodeProcessParts, 'later'>): Promise<NodeParts & LaterParts> {
  let opened: Partial<LaterParts> = {}
  return NODE_FEATURES.open({ ...given, later: laterAmong(() => opened) }, (parts) => {
    opened = parts
  })
}
