/** The assessment of versions: what advisories say about a version, its inventory and its pinned dependencies. */
import { ecosystemsOf } from '../../../formats/ecosystems.js'
import type { KnownAdvisories } from '../../../protocol/advisories/known.js'
import type { Format } from '../../../protocol/format.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { assess } from './assess.js'
import type { Assess } from './assessment.js'

interface AssessmentFeatureParts extends ProcessParts {
  storage: PrimaryStorage
  formats: readonly Format[]
  knownAdvisories: KnownAdvisories
}

export const assessmentFeature = feature({
  open: ({ storage, formats, knownAdvisories: { lists }, nowMs }: AssessmentFeatureParts): { assess: Assess } => {
    const parts = { pool: storage.pool, metadata: storage.state, formats: ecosystemsOf(formats), lists, nowMs }
    return { assess: (versions, least) => assess(parts, versions, least) }
  },
})
