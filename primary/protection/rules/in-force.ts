/**
 * The rules in force for a repository, each with its origin and its gaps. The rows are read from what the guards enforce: the repository's
 * record, the rules that it inherits, the safeguards, the frozen rules of a snapshot, and the panel of validators. A page that shows them
 * therefore cannot contradict a refusal. The caller decides who may see them.
 */

import { DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import {
  type BlockRule,
  NO_RULES,
  type RepositoryRecord,
  type RepositoryRules,
} from '../../../protocol/contract/records/repositories.js'
import type { RuleRecord } from '../../../protocol/contract/records/rules.js'
import type { SafeguardsRecord } from '../../../protocol/contract/records/safeguards.js'
import { withNestedMembers } from '../../../protocol/registry/kinds/nested.js'
import { enforcedBlocks, ownBlocks } from '../../../protocol/registry/rules/review.js'
import { NO_SAFEGUARDS, safeguardsFor } from '../../../protocol/registry/rules/safeguards.js'
import { RULE_KINDS, type RuleInForce, type RuleOrigin } from '../../../protocol/rest/shapes/rules.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import {
  byCreation,
  fingerprintOf,
  reaches,
  withoutInherited,
} from '../../../protocol/stores/metadata/inherited-rules.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Admission } from '../../packages/admission/admission.js'
import { gapsOf, type RuleGapParts } from './rule-gaps.js'
import { exceptFor, idOfOwn, REGISTRY, row, rowOfRecord, rowOfTerms } from './rule-rows.js'

export interface RulesInForceParts extends RuleGapParts {
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'repository' | 'repositories' | 'scope'>
  admission: Pick<Admission, 'pluginsOf'>
  nowMs: () => number
}

/** Where a rule applies. */
interface RuleReach {
  repositories: string[]
  /** One of the local and remote repositories of each format, since those of one format and type have the same gaps. */
  stores: RepositoryRecord[]
}

export class RulesInForce {
  readonly #parts: RulesInForceParts

  constructor(parts: RulesInForceParts) {
    this.#parts = parts
  }

  /** The rules for what is read through a repository. `shows`: whether the rules of a member may be shown. Default: all may. */
  of(record: RepositoryRecord, shows: (member: RepositoryRecord) => boolean = () => true): RuleInForce[] {
    const holders = this.#withMembers(record).filter((holder) => holder === record || shows(holder))
    const isMember = ({ kind, key }: RuleOrigin) => kind === 'repository' && key !== record.key
    return this.#rulesOf(holders)
      .filter(({ repositories }) => repositories.length > 0)
      .map((rule) => (isMember(rule.origin) ? { ...rule, origin: { ...rule.origin, kind: 'member' } } : rule))
  }

  /** Every rule of the registry, of projects and of repositories, each once, with the repositories where it applies, which may be none. */
  all(): RuleInForce[] {
    return this.#rulesOf(this.#parts.metadata.repositories())
  }

  /** The rule with this id, as `all` has it. It is cheap for a rule that has a record. */
  one(id: string): RuleInForce | undefined {
    const { metadata } = this.#parts
    const record = metadata.access('rule', id)
    if (!record) return this.all().find((rule) => rule.id === id)
    const holders = metadata.repositories()
    return this.#recordRows([record], holders, new Set(holders))[0]
  }

  #withMembers(record: RepositoryRecord): RepositoryRecord[] {
    return withNestedMembers(record, (key) => this.#parts.metadata.repository(key))
  }

  /** The rules of these repositories and of the registry, sorted by kind, the enforced ones first. */
  #rulesOf(holders: readonly RepositoryRecord[]): RuleInForce[] {
    const { metadata } = this.#parts
    const rules = new Map<string, { rule: RuleInForce; where: RepositoryRecord[] }>()
    const add = (rule: RuleInForce, ...where: RepositoryRecord[]) => {
      const identity = JSON.stringify([rule.id, rule.origin, rule.sentence, rule.block?.reason, rule.only_reports])
      const known = rules.get(identity)
      if (known) known.where.push(...where)
      else rules.set(identity, { rule, where })
    }
    for (const rule of safeguardRows(metadata.access('safeguards', 'registry') ?? NO_SAFEGUARDS, NO_RULES)) add(rule)
    add(this.#advisoryRow(), ...holders.filter(({ type }) => type !== 'virtual'))
    for (const holder of holders) for (const rule of this.#rowsOf(holder)) add(rule, holder)

    const shown = new Set(holders)
    return [
      ...this.#recordRows(metadata.accessAll('rule').toSorted(byCreation), holders, shown),
      ...[...rules.values()].map(({ rule, where }) => this.#within(rule, this.#reachOf(where, shown))),
    ].sort(
      (a, b) =>
        RULE_KINDS.indexOf(a.kind) - RULE_KINDS.indexOf(b.kind) || Number(a.only_reports) - Number(b.only_reports),
    )
  }

  /** Rules of one kind, format and holder reach the same repositories, so those are looked for once. */
  #recordRows(
    records: readonly RuleRecord[],
    holders: readonly RepositoryRecord[],
    shown: ReadonlySet<RepositoryRecord>,
  ): RuleInForce[] {
    const known = new Map<string, RuleReach>()
    return records.map((rule) => {
      const alike = JSON.stringify([rule.terms.kind, rule.format, rule.project, rule.scope])
      const reach =
        known.get(alike) ??
        this.#reachOf(
          holders.filter((one) => reaches(rule, one)),
          shown,
        )
      known.set(alike, reach)
      return this.#within(rowOfRecord(rule, this.#parts.metadata.scope(rule.scope ?? '')?.key), reach)
    })
  }

  /** The rules of a virtual repository act on the versions of those of its members that are `shown`. */
  #reachOf(where: readonly RepositoryRecord[], shown: ReadonlySet<RepositoryRecord>): RuleReach {
    const stores = where
      .flatMap((holder) => this.#withMembers(holder))
      .filter((one) => one.type !== 'virtual' && shown.has(one))
    return {
      repositories: [...new Set(where.map(({ key }) => key))].sort(),
      stores: [...new Map(stores.map((store) => [`${store.format} ${store.type}`, store])).values()],
    }
  }

  #within(rule: RuleInForce, { repositories, stores }: RuleReach): RuleInForce {
    return { ...rule, repositories, gaps: gapsOf(this.#parts, rule, stores) }
  }

  /** The rules that one repository applies, besides those that have records of their own and the advisories. */
  #rowsOf(record: RepositoryRecord): RuleInForce[] {
    const safeguards = safeguardsFor(record, this.#parts.metadata)
    return [
      ...this.#ownRows(record),
      ...(safeguards ? safeguardRows(safeguards, record.rules ?? NO_RULES, record.key) : []),
      ...frozenRows(record),
      ...(record.type === 'virtual' ? [] : this.#admissionRows(record)),
    ]
  }

  #ownRows(record: RepositoryRecord): RuleInForce[] {
    const { key, snapshot } = record
    const rules = withoutInherited(record.rules ?? NO_RULES)
    const own: RuleOrigin = { kind: 'repository', key }
    // A snapshot gets copies of the blocks that its source gains.
    const source =
      snapshot && !snapshot.source.isDeleted ? this.#parts.metadata.repository(snapshot.source.key) : undefined
    const followed = new Set(ownBlocks(source?.rules).map(fingerprintOf))
    const originOf = (block: BlockRule): RuleOrigin =>
      source && followed.has(fingerprintOf(block)) ? { kind: 'source', key: source.key } : own
    const { cooldownDays: days, cooldownExceptions: exceptions } = rules
    return [
      ...ownBlocks(rules).map((block) => ({
        ...rowOfTerms({ kind: 'block', block }, originOf(block)),
        id: idOfOwn(record, block),
      })),
      ...rules.reservedNames.map((name) => ({
        ...rowOfTerms({ kind: 'reserved_name', name }, snapshot ? { kind: 'source', key: snapshot.source.key } : own),
        id: snapshot ? null : idOfOwn(record, name),
      })),
      ...(days > 0 ? [rowOfTerms({ kind: 'minimum_age', days, exceptions }, own)] : []),
    ]
  }

  #advisoryRow(): RuleInForce {
    const { metadata, nowMs } = this.#parts
    const { blockFrom } = metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
    const described = rowOfTerms({ kind: 'advisories', blockFrom }, REGISTRY)
    const hasExceptions = metadata.accessAll('advisoryException').some(({ until }) => Date.parse(until) > nowMs())
    return hasExceptions
      ? { ...described, sentence: `${described.sentence} Some advisories have exceptions.` }
      : described
  }

  /** The rules that only the primary applies, when a version arrives. */
  #admissionRows(record: RepositoryRecord): RuleInForce[] {
    const { key, rules, signatures, snapshot, type } = record
    if (snapshot && type === 'local') return []
    const origin: RuleOrigin = snapshot ? { kind: 'source', key: snapshot.source.key } : { kind: 'repository', key }
    const rows = this.#parts.admission.pluginsOf(record).map(
      ({ name, onlyReports = false }): RuleInForce => ({
        ...row('plugin', REGISTRY, `The plugin ${name} may refuse or quarantine each new version.`),
        name,
        only_reports: onlyReports,
      }),
    )
    if (rules?.holdsNew) rows.push(row('quarantine', origin, 'Every new version is quarantined until it is approved.'))
    if (!signatures) return rows
    const { mode, needsProvenance, exempt } = signatures
    const sentence = `New versions need ${needsProvenance ? 'provenance from' : 'the signature of'} a trusted signer${exceptFor(exempt)}.`
    return [...rows, { ...row('signatures', origin, sentence), only_reports: mode === 'report' }]
  }
}

/** `rules`, `key`: those of the remote repository, whose own minimum age replaces the registry's, and whose exceptions lift it. */
function safeguardRows(safeguards: SafeguardsRecord, rules: RepositoryRules, key: string | null = null): RuleInForce[] {
  const { minimumAgeDays: days, exceptions, frozenAt } = safeguards
  const rows: RuleInForce[] = []
  if (frozenAt !== undefined) {
    const sentence = `Nobody gets versions that other registries published after ${frozenAt.slice(0, 16).replace('T', ' ')} UTC${exceptFor(exceptions)}.`
    rows.push({ ...row('freeze', REGISTRY, sentence), exceptions })
  }
  if (days === 0 || rules.cooldownDays > 0) return rows
  rows.push(rowOfTerms({ kind: 'minimum_age', days, exceptions }, REGISTRY))
  const own = rules.cooldownExceptions
  if (own.length === 0) return rows
  const sentence = `The minimum age of the registry does not apply to ${someOf(own)}.`
  return [...rows, { ...row('minimum_age_exception', { kind: 'repository', key }, sentence), exceptions: own }]
}

/** What was refused when a snapshot was taken stays refused in it (protocol/registry/rules/frozen-reasons.ts). */
function frozenRows({ snapshot }: RepositoryRecord): RuleInForce[] {
  if (!snapshot) return []
  const origin: RuleOrigin = { kind: 'source', key: snapshot.source.key }
  const { rules = NO_RULES, safeguards = NO_SAFEGUARDS, advised } = snapshot.refusals
  const days = rules.cooldownDays || safeguards.minimumAgeDays
  const stays = (kind: RuleInForce['kind'], what: string) =>
    row(kind, origin, `Versions that ${what} when the snapshot was taken stay withheld.`)
  return [
    ...enforcedBlocks(rules).map((block) => {
      const described = rowOfTerms({ kind: 'block', block }, origin)
      return { ...described, sentence: `${described.sentence} It was blocked when the snapshot was taken.` }
    }),
    ...(days > 0 ? [{ ...stays('minimum_age', `had not reached a minimum age of ${days} days`), days }] : []),
    ...(safeguards.frozenAt === undefined ? [] : [stays('minimum_age', 'the emergency stop refused')]),
    ...(advised ? [stays('block', 'advisories blocked')] : []),
  ]
}
