/** The assessment of versions: what advisories say about a version, its inventory and its pinned dependencies. */

import type { Format } from '../../../protocol/format/format.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import type { ListedFindings } from '../../../protocol/rest/api/listed-findings.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { Inventory } from '../inventory/inventory.js'
import type { WhoUses } from '../who-uses/open.js'
import { type AssessParts, assess as assessWith } from './assess.js'
import { assessmentEndpoints } from './assessment.endpoints.js'
import type { Assess } from './assessment.js'
import { type DependencyGaps, dependencyGaps } from './dependency-gaps.js'
import { listedFindings } from './listed.js'

interface AssessmentFeatureParts extends ProcessParts, Pick<OpenRepositories, 'registry'> {
  storage: PrimaryStorage
  gate: Gate
  formats: readonly Format[]
  knownAdvisories: KnownAdvisories
  inventory: Inventory
  whoUses: Pick<WhoUses, 'dependencies'>
}

interface OpenAssessment {
  assess: Assess
  listedFindings: ListedFindings
  dependencyGaps: DependencyGaps
}

function open(given: AssessmentFeatureParts): OpenAssessment {
  const { storage, gate, registry, inventory, whoUses, nowMs } = given
  const parts: AssessParts = {
    pool: storage.pool,
    metadata: storage.state,
    gate,
    inventory,
    formats: given.formats,
    lists: given.knownAdvisories.lists,
    nowMs,
    catchUp: () => Promise.all([whoUses.dependencies.catchUp(), inventory.catchUp()]),
  }
  const assess: Assess = (versions, least, options) => assessWith(parts, versions, least, options)
  return {
    assess,
    listedFindings: listedFindings({ ...parts, assess, recorded: registry.recorded.bind(registry) }),
    dependencyGaps: dependencyGaps({ ...parts, catchUp: () => whoUses.dependencies.catchUp() }),
  }
}

export const assessmentFeature = feature({ open, endpoints: [assessmentEndpoints] })
