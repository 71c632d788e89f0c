/**
 * The rules in force for a repository, each with its origin and its gaps. The rows are read from the very lists that the guards enforce:
 * the repository's record with its inherited copies, `safeguardsFor`, the frozen rules of a snapshot, and the panel of validators. A page
 * that shows them therefore cannot contradict a refusal. Access is the caller's concern.
 */
import { DEFAULT_POLICY } from '../../../protocol/advisories/records.js'
import { RULE_KINDS, type RuleInForce, type RuleOrigin } from '../../../protocol/api/shapes/rules.js'
import { withNestedMembers } from '../../../protocol/kinds/nested.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { BlockRule, RepositoryRecord, RepositoryRules } from '../../../protocol/records/repositories.js'
import type { RuleRecord } from '../../../protocol/records/rules.js'
import type { SafeguardsRecord } from '../../../protocol/records/safeguards.js'
import { byCreation, fingerprintOf, reaches, withoutInherited } from '../../../protocol/rules/inherited.js'
import { enforcedBlocks, NO_RULES, ownBlocks } from '../../../protocol/rules/review.js'
import { NO_SAFEGUARDS, safeguardsFor } from '../../../protocol/rules/safeguards.js'
import type { Admission } from '../../packages/admission/admission.js'
import { gapsOf, type RuleGapParts } from './rule-gaps.js'
import { exceptFor, idOfOwn, REGISTRY, row, rowOfRecord, rowOfTerms, someOf } from './rule-rows.js'

export interface RulesInForceParts extends RuleGapParts {
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'repository' | 'repositories' | 'scope'>
  admission: Pick<Admission, 'pluginsOf'>
}

/** The kinds of rules that concern only what comes from upstreams. */
const FOR_UPSTREAMS: ReadonlySet<RuleInForce['kind']> = new Set(['minimum_age', 'reserved_name'])

export class RulesInForce {
  readonly #parts: RulesInForceParts

  constructor(parts: RulesInForceParts) {
    this.#parts = parts
  }

  /** The rules for what is read through a repository. `shows`: whether the rules of a member may be shown. Default: all may. */
  of(record: RepositoryRecord, shows: (member: RepositoryRecord) => boolean = () => true): RuleInForce[] {
    const recorded = this.#recorded()
    const holders = this.#withMembers(record).filter((holder) => holder === record || shows(holder))
    const rows = holders.flatMap((holder) => this.#rowsOf(holder, recorded, shows))
    const isMember = ({ kind, key }: RuleOrigin) => kind === 'repository' && key !== record.key
    return merged(
      rows.map((one) => (isMember(one.origin) ? { ...one, origin: { ...one.origin, kind: 'member' } } : one)),
    )
  }

  /** Every rule of the registry, of projects and of repositories, each once, with the repositories where it applies. */
  all(): RuleInForce[] {
    const { metadata } = this.#parts
    const recorded = this.#recorded()
    // A rule of the registry is listed even while it reaches no repository.
    const shared = recorded.filter(({ scope }) => scope === undefined).map((rule) => rowOfRecord(rule))
    const safeguards = safeguardRows(metadata.access('safeguards', 'registry') ?? NO_SAFEGUARDS, NO_RULES)
    const rows = metadata.repositories().flatMap((record) => this.#rowsOf(record, recorded, () => true))
    return merged([...shared, ...safeguards, this.#advisoryRow(), ...rows])
  }

  #recorded(): RuleRecord[] {
    return this.#parts.metadata.accessAll('rule').toSorted(byCreation)
  }

  #withMembers(record: RepositoryRecord): RepositoryRecord[] {
    return withNestedMembers(record, (key) => this.#parts.metadata.repository(key))
  }

  /** The rules that one repository applies. Those of a virtual repository act on the versions of its members. */
  #rowsOf(
    record: RepositoryRecord,
    recorded: readonly RuleRecord[],
    shows: (member: RepositoryRecord) => boolean,
  ): RuleInForce[] {
    const { metadata } = this.#parts
    const { key, rules = NO_RULES } = record
    const safeguards = safeguardsFor(record, metadata)
    const rows = [
      ...recorded
        .filter((rule) => reaches(rule, record))
        .map((rule) => rowOfRecord(rule, rule.scope === undefined ? undefined : key)),
      ...this.#ownRows(record),
      ...(safeguards ? safeguardRows(safeguards, rules, key) : []),
      ...frozenRows(record),
      ...(record.type === 'virtual' ? [] : [this.#advisoryRow(), ...this.#admissionRows(record)]),
    ]
    const stores = this.#withMembers(record).filter((one) => one.type !== 'virtual' && (one === record || shows(one)))
    return rows.map((one) => {
      const judged = stores.filter(({ type }) => type === 'remote' || !FOR_UPSTREAMS.has(one.kind))
      return { ...one, repositories: [key], gaps: judged.flatMap((store) => gapsOf(this.#parts, one, store)) }
    })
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
    const { blockFrom } = this.#parts.metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
    return rowOfTerms({ kind: 'advisories', blockFrom }, REGISTRY)
  }

  /** The rules that only the primary applies, when a version arrives. */
  #admissionRows(record: RepositoryRecord): RuleInForce[] {
    const { key, rules, signatures, snapshot, type } = record
    if (snapshot && type === 'local') return []
    const origin: RuleOrigin = snapshot ? { kind: 'source', key: snapshot.source.key } : { kind: 'repository', key }
    const rows = this.#parts.admission.pluginsOf(record).map(
      ({ name }): RuleInForce => ({
        ...row('plugin', REGISTRY, `The plugin ${name} may refuse or quarantine each new version.`),
        name,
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

/** What was refused when a snapshot was taken stays refused in it (protocol/snapshots/refusals.ts). */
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

/** Joins the rows of one rule, and sorts the rules by kind. */
function merged(rows: readonly RuleInForce[]): RuleInForce[] {
  const rules = new Map<string, RuleInForce>()
  for (const one of rows) {
    const identity = JSON.stringify([one.id, one.origin, one.sentence, one.block?.reason, one.only_reports])
    const rule = rules.get(identity) ?? { ...one, repositories: [], gaps: [] }
    rules.set(identity, rule)
    rule.repositories.push(...one.repositories)
    for (const gap of one.gaps) if (!rule.gaps.some(({ reason }) => reason === gap.reason)) rule.gaps.push(gap)
  }
  return [...rules.values()]
    .map((rule) => ({ ...rule, repositories: [...new Set(rule.repositories)].sort() }))
    .sort((a, b) => RULE_KINDS.indexOf(a.kind) - RULE_KINDS.indexOf(b.kind))
}
