/** Says what a rule in force cannot examine in a repository. */
import type { KnownAdvisories } from '../../../protocol/advisories/known.js'
import type { Gap } from '../../../protocol/advisories/outcome.js'
import type { RuleInForce } from '../../../protocol/api/shapes/rules.js'
import type { Format } from '../../../protocol/format.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { whyUnfit, whyUnfitName } from '../../../protocol/rules/unfit.js'

export interface RuleGapParts {
  formats: readonly Format[]
  knownAdvisories: KnownAdvisories
}

/** `record`: a local or remote repository. */
export function gapsOf(parts: RuleGapParts, rule: RuleInForce, record: RepositoryRecord): Gap[] {
  const format = parts.formats.find(({ name }) => name === record.format)
  if (!format) return []
  if (rule.kind === 'advisories') return advisoryGaps(parts, record)
  const unfit =
    (rule.block && whyUnfit(rule.block, format, record.type)) ??
    (rule.kind === 'reserved_name' ? whyUnfitName(rule.name ?? '', format) : undefined)
  if (unfit !== undefined)
    return [{ kind: 'cannot_match', reason: `The rule matches nothing in ${record.key}. ${unfit}.` }]
  if (rule.block?.licence === undefined) return []
  return [
    {
      kind: 'no_licence',
      reason: 'Versions that name no licence, or one that Cairn does not recognise, are not blocked.',
    },
  ]
}

function advisoryGaps({ knownAdvisories }: RuleGapParts, record: RepositoryRecord): Gap[] {
  if (knownAdvisories.advisor(record)) return []
  return [{ kind: 'no_source', reason: `No source of advisories covers ${record.format}.` }]
}
