/** What a node reports at /health and /ready: who it is, and what its features say (node/feature.ts). */

import type { ChosenEngine } from '../../protocol/http/engine/choice.js'
import type { AppOptions } from '../../protocol/process/app/app.js'
import type { DoctorChecks } from '../../protocol/process/doctor/examine.js'
import type { DoctorVisit } from '../../protocol/rest/api/doctor.js'
import type { NodeIdentity } from '../membership/identity.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { OutdatedGuard } from '../outdated/guard.js'

/** What all features together say at this moment. */
export interface FeatureReports {
  health: () => Record<string, unknown>
  unready: () => string | undefined
  impairments: () => Promise<string | undefined>
  checks: (visit: DoctorVisit) => DoctorChecks
}

export interface NodeHealthParts {
  self: NodeIdentity
  version: string
  removal: Pick<NodeRemoval, 'reason'>
  guard: Pick<OutdatedGuard, 'decided'>
  engine: ChosenEngine
  reports: FeatureReports
}

export function nodeHealth(parts: NodeHealthParts): Pick<AppOptions, 'health' | 'ready' | 'impaired'> {
  const { self, version, removal, guard, engine, reports } = parts
  return {
    health: () => ({
      part: 'node',
      node: self.name,
      node_id: self.node,
      version,
      fleet: self.fleet,
      ...reports.health(),
      http_engine: engine.engine.name,
      http_engine_reason: engine.reason,
    }),
    ready: async () => {
      await guard.decided()
      // A removed node lacks records, too, but waiting would not help it.
      return removal.reason ?? reports.unready()
    },
    impaired: reports.impairments,
  }
}
