/**
 * A repository inherits the blocks and reserved names of the registry and of its project. Every machine copies them into the records that
 * it keeps in memory (inheritance.ts), so guards read one list. The primary also writes those records to the log, so that nodes of
 * the previous version of Cairn enforce the copies. A record names its copies by their fingerprints, which keeps them apart from the
 * repository's own rules.
 */
import type { BlockRule, RepositoryRecord, RepositoryRules } from '../../contract/records/repositories.js'
import type { RuleRecord } from '../../contract/records/rules.js'
import { lru } from '../../runtime/lru.js'
import { sha256 } from '../../runtime/sha256.js'

const stripped = new WeakMap<RepositoryRules, RepositoryRules>()
const joinedFingerprints = new WeakMap<readonly string[], string>()
/** Thousands of records can have copies of the same rules. */
const fingerprints = lru<string>(10_000)

/** Identifies a block or a reserved name by its content. */
export function fingerprintOf(rule: BlockRule | string): string {
  const content = typeof rule === 'string' ? rule : [rule.name, rule.versions, rule.digest, rule.licence, rule.reason]
  const text = JSON.stringify(content)
  const known = fingerprints.get(text)
  if (known) return known
  const fingerprint = sha256(text).slice(0, 12)
  fingerprints.set(text, fingerprint)
  return fingerprint
}

/** A text that is equal for rules with the same copies; '': they have none. */
export function copiesIn(rules: RepositoryRules | undefined): string {
  if (!rules?.inherited) return ''
  const text = joinedFingerprints.get(rules.inherited) ?? sha256(rules.inherited.join())
  joinedFingerprints.set(rules.inherited, text)
  return text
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

/** Joins rules without copies and rules with only copies. The copies come last, because the first block may be the sign of reviews (rules/review.ts). */
export function withInherited(own: RepositoryRules, copies: RepositoryRules): RepositoryRules {
  const rules = {
    ...own,
    blocked: own.blocked.concat(copies.blocked),
    reservedNames: own.reservedNames.concat(copies.reservedNames),
    inherited: copies.inherited ?? [],
  }
  stripped.set(rules, own)
  return rules
}

/** Sorts rules so that every machine lists them alike, the oldest first. */
export function byCreation(a: RuleRecord, b: RuleRecord): number {
  return (a.createdAt === b.createdAt ? a.id < b.id : a.createdAt < b.createdAt) ? -1 : 1
}
