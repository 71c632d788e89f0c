/** Makes the guard that one rule would be in a repository, from the same judges that enforce rules. Only reports use it (report.ts). */

import { DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import { NO_RULES, type RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { ReasonSource } from '../../../protocol/format/reason.js'
import { Advisor } from '../../../protocol/registry/advisories/advisor.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { RuleSet } from '../../../protocol/registry/rules/rule-set.js'
import { NO_SAFEGUARDS, safeguardReasons } from '../../../protocol/registry/rules/safeguards.js'
import { withUndated } from '../../../protocol/registry/rules/undated.js'
import { blockOf } from '../../../protocol/rest/shapes/rule-fields.js'
import type { RuleInForce } from '../../../protocol/rest/shapes/rules.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface RuleReasonParts {
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'configured' | 'repository'>
  knownAdvisories: Pick<KnownAdvisories, 'lists'>
  nowMs: () => number
}

/** `holder`: a repository where the rule applies. undefined: it can refuse nothing there. */
export function reasonsOfRule(
  { metadata, knownAdvisories, nowMs }: RuleReasonParts,
  rule: RuleInForce,
  holder: RepositoryRecord,
  format: Format,
): ReasonSource | undefined {
  const { block, name, days, exceptions = [], block_from: blockFrom, origin } = rule
  const ruleSet = (rules: Partial<typeof NO_RULES>) =>
    new RuleSet(holder.key, { ...NO_RULES, ...rules }, format.grammar)
  if (block) return ruleSet({ blocked: [blockOf(block)] })
  if (name !== undefined) return ruleSet({ reservedNames: [name] })
  if (blockFrom !== undefined) {
    const policy = { ...(metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY), blockFrom }
    return new Advisor(holder, format, { lists: knownAdvisories.lists, metadata, nowMs, policy })
  }
  if (days === undefined) return undefined
  // Enforcing a minimum age adds its exceptions to the existing ones.
  const { frozenAt: _, ...safeguards } = metadata.access('safeguards', 'registry') ?? NO_SAFEGUARDS
  const tried = { ...safeguards, minimumAgeDays: days, exceptions: [...safeguards.exceptions, ...exceptions] }
  const source =
    origin.kind === 'registry'
      ? safeguardReasons(tried, holder, format.grammar)
      : ruleSet({
          cooldownDays: days,
          cooldownExceptions: [...(holder.rules?.cooldownExceptions ?? []), ...exceptions],
        })
  return source && withUndated(source, safeguards.undated ?? 'wait')
}
