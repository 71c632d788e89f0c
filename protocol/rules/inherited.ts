/**
 * A repository inherits the blocks and reserved names of the registry and of its project. The primary copies them into the repository's
 * record in the commit that changes either, so guards read one list, and nodes of every version of Cairn enforce them. The record names the
 * copies by their fingerprints, which keeps them apart from the repository's own rules.
 */
import type { BlockRule, RepositoryRecord, RepositoryRules } from '../records/repositories.js'
import type { RuleRecord } from '../records/rules.js'
import { sha256 } from '../runtime/sha256.js'

const stripped = new WeakMap<RepositoryRules, RepositoryRules>()

/** Identifies a block or a reserved name by its content. */
export function fingerprintOf(rule: BlockRule | string): string {
  const content = typeof rule === 'string' ? rule : [rule.name, rule.versions, rule.digest, rule.licence, rule.reason]
  return sha256(JSON.stringify(content)).slice(0, 12)
}

/** Whether a rule applies in a repository itself. A virtual repository needs no rule of the registry, since all its members have it. */
export function reaches({ terms, format, project, scope }: RuleRecord, record: RepositoryRecord): boolean {
  if (format !== undefined && format !== record.format) return false
  if (record.type === 'local' && (terms.kind === 'reserved_name' || terms.kind === 'minimum_age')) return false
  if (scope !== undefined) return scope === record.scope
  // A repository's own minimum age replaces the registry's, and a snapshot has none.
  if (terms.kind === 'minimum_age' && (record.rules?.cooldownDays || record.snapshot)) return false
  return project === undefined ? record.type !== 'virtual' : project === record.project
}

/** The rules without the copies. */
export function withoutInherited(rules: RepositoryRules): RepositoryRules {
  const { inherited, ...rest } = rules
  if (!inherited) return rules
  const known = stripped.get(rules)
  if (known) return known
  // The repository may have an equal rule of its own, so each fingerprint stands for one entry.
  const copies = new Set(inherited)
  const isOwn = (rule: BlockRule | string) => !copies.delete(fingerprintOf(rule))
  const own = {
    ...rest,
    blocked: rest.blocked.toReversed().filter(isOwn).reverse(),
    reservedNames: rest.reservedNames.toReversed().filter(isOwn).reverse(),
  }
  stripped.set(rules, own)
  return own
}

/** `own`: rules without copies. The copies come last, because the first block may be the sign of reviews (review.ts). */
export function withInherited(own: RepositoryRules, rules: readonly RuleRecord[]): RepositoryRules {
  const blocks = new Map<string, BlockRule>()
  const names = new Map<string, string>()
  for (const { terms } of rules)
    if (terms.kind === 'block') blocks.set(fingerprintOf(terms.block), terms.block)
    else if (terms.kind === 'reserved_name') names.set(fingerprintOf(terms.name), terms.name)
  if (blocks.size + names.size === 0) return own
  return {
    ...own,
    blocked: [...own.blocked, ...blocks.values()],
    reservedNames: [...own.reservedNames, ...names.values()],
    inherited: [...blocks.keys(), ...names.keys()],
  }
}

/** Sorts rules so that every machine lists them alike, the oldest first. */
export function byCreation(a: RuleRecord, b: RuleRecord): number {
  return `${a.createdAt} ${a.id}` < `${b.createdAt} ${b.id}` ? -1 : 1
}
