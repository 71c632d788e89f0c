/**
 * Gives repositories the blocks and reserved names that they inherit (inherited-rules.ts). Repositories of one format, type and project
 * share their copies, so a change of the rules costs little for each repository.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  type BlockRule,
  NO_RULES,
  type RepositoryRecord,
  type RepositoryRules,
} from '../../contract/records/repositories.js'
import type { RuleRecord } from '../../contract/records/rules.js'
import { byCreation, copiesIn, fingerprintOf, reaches, withInherited, withoutInherited } from './inherited-rules.js'

export class RuleInheritance {
  readonly #enforced: readonly RuleRecord[]
  /** The rules of a repository that has none of its own, by format, type and project. */
  readonly #shared = new Map<string, RepositoryRules>()

  constructor(rules: readonly RuleRecord[]) {
    this.#enforced = rules.filter(({ onlyReports }) => !onlyReports).sort(byCreation)
  }

  /** The record with exactly the copies that these rules give it. It is the same object if it has them already. */
  appliedTo(record: RepositoryRecord): RepositoryRecord {
    const inherited = this.#inheritedBy(record)
    if (copiesIn(record.rules) === copiesIn(inherited)) return record
    const own = withOwnRules(record)
    if (inherited === NO_RULES) return own
    return { ...own, rules: own.rules ? withInherited(own.rules, inherited) : inherited }
  }

  #inheritedBy(record: RepositoryRecord): RepositoryRules {
    if (this.#enforced.length === 0) return NO_RULES
    const kind = JSON.stringify([record.format, record.type, record.project])
    const shared = this.#shared.get(kind) ?? copiesOf(this.#enforced.filter((rule) => reaches(rule, record)))
    this.#shared.set(kind, shared)
    return shared
  }
}

/** The record as administrators have set it, without the copies. */
export function withOwnRules(record: RepositoryRecord): RepositoryRecord {
  const { rules, ...rest } = record
  if (!rules?.inherited) return record
  const own = withoutInherited(rules)
  return isDeepStrictEqual(own, NO_RULES) ? rest : { ...rest, rules: own }
}

function copiesOf(rules: readonly RuleRecord[]): RepositoryRules {
  const blocks = new Map<string, BlockRule>()
  const names = new Map<string, string>()
  for (const { terms } of rules)
    if (terms.kind === 'block') blocks.set(fingerprintOf(terms.block), terms.block)
    else if (terms.kind === 'reserved_name') names.set(fingerprintOf(terms.name), terms.name)
  if (blocks.size + names.size === 0) return NO_RULES
  const inherited = [...blocks.keys(), ...names.keys()]
  return { ...NO_RULES, blocked: [...blocks.values()], reservedNames: [...names.values()], inherited }
}
