/**
 * A node is a list of features (features.ts), and the entries of a folder's features are in its file `feature.ts`. An entry says how the
 * feature is opened and started, and what it adds to the metrics, the doctor, `/health`, `/ready` and the heartbeat.
 * protocol/process/app/feature-list.ts explains how features share parts.
 */

import type { FeatureEntry } from '../protocol/process/app/feature-list.js'
import type { Logger } from '../protocol/process/observe/log.js'
import type { Tracing } from '../protocol/process/observe/tracing.js'
import type { NodeSettings } from '../protocol/process/settings.js'
import type { DoctorVisit } from '../protocol/rest/api/doctor.js'
import type { Lifetime } from '../protocol/runtime/lifetime.js'
import type { NodeStatus } from './heartbeat/heartbeat.js'
import type { LaterPart } from './later-parts.js'
import type { NodeIdentity } from './membership/identity.js'
import type { OwnIdentity } from './membership/own-identity.js'
import type { NodeProgram } from './program.js'

/** The parts that exist before any feature is opened. */
export interface NodeProcessParts {
  settings: NodeSettings
  program: NodeProgram
  /** The identity, whose certificate is renewed while the node runs. */
  own: OwnIdentity
  /** The identity at the start. Its names and keys never change. */
  self: NodeIdentity
  log: Logger
  /** Logs something that an administrator must look at. */
  alarm: (sentence: string) => void
  tracing: Tracing | undefined
  life: Lifetime
  later: LaterPart
}

/** The parts that exist only when the port for clients answers. */
export interface RunningNodeParts {
  /** The port that was opened, which the settings may have left to the system. */
  port: number
  /** What all features tell the primary at this moment. */
  status: () => Omit<NodeStatus, 'url' | 'urls' | 'version'>
}

export interface NodeFeature<Needs, Own, Status> extends FeatureEntry<Needs, Own, DoctorVisit, RunningNodeParts> {
  /** The feature's fields at `/health`. Most of the doctor's checks judge these (protocol/process/doctor/node-health.ts). */
  health?: (parts: NoInfer<Needs & Own>) => Record<string, unknown>
  /** Why the node cannot serve clients yet. `/ready` gives the first such sentence in the list. */
  unready?: (parts: NoInfer<Needs & Own>) => string | undefined
  /** The feature's fields in each heartbeat. */
  status?: (parts: NoInfer<Needs & Own>) => Status
}

export function nodeFeature<Needs = unknown, Own = unknown, Status extends Partial<NodeStatus> = object>(
  entry: NodeFeature<Needs, Own, Status>,
): NodeFeature<Needs, Own, Status> {
  return entry
}
