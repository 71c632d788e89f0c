/** Rules: which are in force where, how they are changed, and what they withhold. Nodes apply rules too, so the guards are in protocol/rules/. */

import type { KnownAdvisories } from '../../../protocol/advisories/known.js'
import type { Format } from '../../../protocol/format.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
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
  open: async ({ storage, formats, knownAdvisories, admission, repositories, now, nowMs }: RulesFeatureParts) => {
    const metadata = storage.state
    // An earlier version of Cairn, run in between, gives new repositories no copies of the registry's rules.
    await repositories.commitRules(() => [], 'cairn')
    return {
      rulesInForce: new RulesInForce({ metadata, formats, knownAdvisories, admission, nowMs }),
      ruleBook: new RuleBook({ metadata, repositories, now }),
    }
  },
  endpoints: [ruleEndpoints, ruleReportEndpoints, safeguardEndpoints, withheldEndpoint],
})
