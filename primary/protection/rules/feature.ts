/** Rules: which are in force where, how they are changed, and what they withhold. Nodes apply rules too, so the guards are in protocol/registry/rules/. */

import type { Format } from '../../../protocol/format/format.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import { COPYING_MS, copyingRules } from '../../packages/repositories/rule-copies.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { RulesInForce } from './in-force.js'
import { ruleReportEndpoints } from './report.endpoints.js'
import { RuleBook } from './rule-book.js'
import { ruleEndpoints } from './rules.endpoints.js'
import { safeguardEndpoints } from './safeguards.endpoints.js'
import { withheldEndpoint } from './withheld.endpoints.js'

interface RulesFeatureParts extends ProcessParts, Pick<OpenRepositories, 'repositories'> {
  storage: PrimaryStorage
  formats: readonly Format[]
  knownAdvisories: KnownAdvisories
  admission: Admission
}

export const rulesFeature = feature({
  open: (parts: RulesFeatureParts) => {
    const { storage, formats, knownAdvisories, admission, repositories, life, now, nowMs } = parts
    const metadata = storage.state
    const writeSome = (keys: readonly string[]) => repositories.writeCopies(keys)
    const copying = copyingRules({ metadata, writeSome, ending: life.ending })
    life.regularly(copying, COPYING_MS, 'nodes of the previous version did not get the rules of the registry')
    return {
      rulesInForce: new RulesInForce({ metadata, formats, knownAdvisories, admission, nowMs }),
      ruleBook: new RuleBook({ metadata, repositories, now }),
    }
  },
  endpoints: [ruleEndpoints, ruleReportEndpoints, safeguardEndpoints, withheldEndpoint],
  configuration: () => import('./configuration.js'),
})
