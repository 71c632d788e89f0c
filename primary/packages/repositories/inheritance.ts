/** Adds the steps that keep each repository's copies of the rules of the registry and of its project current (protocol/rules/inherited.ts). */
import { isDeepStrictEqual } from 'node:util'
import type { Metadata } from '../../../protocol/ports.js'
import type { Step } from '../../../protocol/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import type { RuleRecord } from '../../../protocol/records/rules.js'
import { byCreation, reaches, withInherited, withoutInherited } from '../../../protocol/rules/inherited.js'
import { NO_RULES } from '../../../protocol/rules/review.js'

type RuleConfiguration = Pick<Metadata, 'repositories' | 'accessAll'>

/** The record as administrators have set it, without the copies. */
export function withOwnRules(record: RepositoryRecord): RepositoryRecord {
  const { rules, ...rest } = record
  if (!rules?.inherited) return record
  const own = withoutInherited(rules)
  return isDeepStrictEqual(own, NO_RULES) ? rest : { ...rest, rules: own }
}

/** Gives the copies to the repositories that the steps write. `isForAll`: all other repositories are brought up to date, too. */
export function withCopies(steps: readonly Step[], metadata: RuleConfiguration, isForAll: boolean): Step[] {
  const rules = new Map(metadata.accessAll('rule').map((rule) => [rule.id, rule]))
  const written = new Set<string>()
  for (const step of steps) {
    if (step.kind === 'repository') written.add(step.key)
    if (step.kind !== 'access' || step.subject !== 'rule') continue
    if (step.record) rules.set(step.id, step.record)
    else rules.delete(step.id)
  }
  const enforced = [...rules.values()].filter(({ onlyReports }) => !onlyReports).sort(byCreation)
  const others = isForAll ? metadata.repositories().filter(({ key }) => !written.has(key)) : []
  return [
    ...steps.map((step) =>
      step.kind === 'repository' && step.record ? { ...step, record: inheriting(step.record, enforced) } : step,
    ),
    ...others.flatMap((before): Step[] => {
      const record = inheriting(before, enforced)
      return isDeepStrictEqual(record, before) ? [] : [{ kind: 'repository', key: record.key, record }]
    }),
  ]
}

function inheriting(record: RepositoryRecord, enforced: readonly RuleRecord[]): RepositoryRecord {
  const own = withOwnRules(record)
  const reaching = enforced.filter((rule) => reaches(rule, record))
  return reaching.length === 0 ? own : { ...own, rules: withInherited(own.rules ?? NO_RULES, reaching) }
}
