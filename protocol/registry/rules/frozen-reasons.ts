/** What was refused when a snapshot was taken stays refused in it. Ages count as they were at that moment. */

import { NO_RULES } from '../../contract/records/repositories.js'
import type { Grammar } from '../../format/grammar.js'
import { firstOf, labelOf, type ReasonSource, type VersionJudge } from '../../format/reason.js'
import type { SnapshotRecord } from '../../stores/snapshots/snapshot.js'
import { joinReasons } from './derived.js'
import { RuleSet } from './rule-set.js'
import { safeguardReasons } from './safeguards.js'
import { withUndated } from './undated.js'

/** Empty if nothing was refused. */
export function frozenReasons(record: SnapshotRecord, grammar: Grammar | undefined): ReasonSource[] {
  const { key, scope, createdAt, snapshot } = record
  const { rules, safeguards, advised } = snapshot.refusals
  if (!rules && !safeguards && !advised) return []
  const guarding = safeguards && safeguardReasons(safeguards, { ...record, rules: rules ?? NO_RULES }, grammar)
  const joined = joinReasons([new RuleSet(key, rules ?? NO_RULES, grammar), ...(guarding ? [guarding] : [])])
  const reasons = withUndated(joined, safeguards?.undated ?? 'wait')
  const blocked = new Map(advised)
  const takenMs = Date.parse(createdAt)

  const byAdvisories: VersionJudge = (judged) =>
    !judged.isDescription && blocked.get(judged.package)?.includes(judged.version)
      ? { rule: 'blocked', reason: `${labelOf(judged)} is not in the snapshot ${key}: an advisory blocked it` }
      : undefined
  const asThen =
    (judge: VersionJudge): VersionJudge =>
    (judged) => {
      const answer = judge(judged, takenMs)
      if (typeof answer !== 'object' || answer.rule !== 'cooldown') return answer
      return { rule: 'cooldown', reason: `${labelOf(judged)} is not in the snapshot ${key}: it was too new` }
    }
  const source: ReasonSource = {
    digest: scope.slice(0, 8),
    blockedDigests: (name) => reasons.blockedDigests?.(name) ?? [],
    about: (name, ageMs) => {
      // Only versions that were published here, which never wait, are certain to have been old enough.
      const judge = reasons.about(name, ageMs === Number.POSITIVE_INFINITY ? ageMs : 0)
      return firstOf([...(judge ? [asThen(judge)] : []), ...(blocked.has(name) ? [byAdvisories] : [])])
    },
  }
  return [source]
}
