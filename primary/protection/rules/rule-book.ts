/**
 * Adds, enforces and removes single rules, and leaves all others as they are. Blocks and reserved names of the registry and of projects, and
 * all rules that only report, are records of their own. Every other rule is a field of a repository, of the safeguards or of the advisories'
 * policy, where the guards of all versions of Cairn read it.
 */
import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import {
  type BlockRule,
  NO_RULES,
  type RepositoryRecord,
  type RepositoryRules,
} from '../../../protocol/contract/records/repositories.js'
import type { RuleRecord, RuleTerms } from '../../../protocol/contract/records/rules.js'
import { platformMark } from '../../../protocol/registry/rules/platform-mark.js'
import { ownBlocks } from '../../../protocol/registry/rules/review.js'
import { NO_SAFEGUARDS } from '../../../protocol/registry/rules/safeguards.js'
import { changedRules, MAX_RULES } from '../../../protocol/rest/shapes/rule-fields.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { fingerprintOf, withoutInherited } from '../../../protocol/stores/metadata/inherited-rules.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Repositories } from '../../packages/repositories/repositories.js'
import { idOfOwn } from './rule-rows.js'

export interface RuleBookParts {
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'repositories' | 'scope'>
  repositories: Pick<Repositories, 'update' | 'commitRules'>
  /** ISO 8601. */
  now: () => string
}

/** A rule that `checkedRules` has checked. */
export type RuleDraft = Omit<RuleRecord, 'id' | 'createdAt' | 'createdBy'>

export class RuleBook {
  readonly #parts: RuleBookParts

  constructor(parts: RuleBookParts) {
    this.#parts = parts
  }

  /**
   * Returns the ids of the rules; null for one that has become a setting. A rule that exists already is not added again. `replaces`: picks
   * records that are removed in the same commit.
   */
  async add(
    drafts: readonly RuleDraft[],
    by: string,
    replaces: (rule: RuleRecord) => boolean = () => false,
  ): Promise<(string | null)[]> {
    const ids = new Map<RuleDraft, string>()
    for (const [scope = '', some] of groupedByScope(drafts.filter(isInRepository))) {
      const record = this.#repository(scope)
      await this.#changeOwn(record, by, (own) => some.reduce((rules, { terms }) => withTerms(rules, terms), own))
      for (const draft of some) if (contentOf(draft.terms)) ids.set(draft, idOfOwn(record, contentOf(draft.terms)))
    }
    const superseded = new Set(drafts.filter((one) => !one.onlyReports || contentOf(one.terms) === '').map(trialOf))
    await this.#parts.repositories.commitRules(() => {
      const all = this.#parts.metadata.accessAll('rule')
      const isGone = (rule: RuleRecord) =>
        replaces(rule) || (rule.onlyReports === true && superseded.has(trialOf(rule)))
      const kept = new Map(all.filter((rule) => !isGone(rule)).map((rule) => [identityOf(rule), rule]))
      const steps = all.filter(isGone).map(removal)
      const holders = new Map<string, RuleDraft>()
      for (const draft of drafts.filter((one) => !isInRepository(one))) {
        const setting = draft.onlyReports ? undefined : this.#settingFor(draft.terms)
        const known = kept.get(identityOf(draft))
        if (setting) steps.push(setting)
        else if (known) ids.set(draft, known.id)
        else {
          const record = { ...draft, id: randomBytes(6).toString('hex'), createdAt: this.#parts.now(), createdBy: by }
          kept.set(identityOf(record), record)
          holders.set(holderOf(draft), draft)
          ids.set(draft, record.id)
          steps.push({ kind: 'access', subject: 'rule', id: record.id, record })
        }
      }
      for (const draft of holders.values()) this.#checkHolder(draft, [...kept.values()])
      return steps
    }, by)
    return drafts.map((draft) => ids.get(draft) ?? null)
  }

  /** Turns a rule that only reports into an enforced one, and returns the id that it has then. */
  async enforce(id: string, by: string): Promise<string | null> {
    const rule = this.#parts.metadata.access('rule', id)
    if (!rule?.onlyReports) throw new RegistryError('missing', `There is no rule ${id} that only reports`)
    const drafts = this.#withPlatforms(rule).map(({ id: _, onlyReports: __, ...draft }) => draft)
    const [enforced = null] = await this.add(drafts, by)
    return enforced
  }

  /** The rules for the platforms of an image index are removed together with the last rule for that index. */
  async remove(id: string, by: string): Promise<void> {
    const { metadata } = this.#parts
    const rule = metadata.access('rule', id)
    if (rule) {
      const ids = new Set(this.#withPlatforms(rule).map((one) => one.id))
      return this.removeRecords((one) => ids.has(one.id), by)
    }
    for (const record of metadata.repositories()) {
      const isMeant = (one: BlockRule | string) => idOfOwn(record, one) === id
      const own = withoutInherited(record.rules ?? NO_RULES)
      if (![...ownBlocks(own), ...own.reservedNames].some(isMeant)) continue
      return this.#changeOwn(record, by, (rules) => {
        const gone = rules.blocked.filter(isMeant).flatMap((block) => [block, ...platformsOf(block, rules.blocked)])
        const blocked = rules.blocked.filter((block) => !gone.includes(block))
        return { ...rules, blocked, reservedNames: rules.reservedNames.filter((name) => !isMeant(name)) }
      })
    }
    throw new RegistryError('missing', `There is no rule ${id}`)
  }

  removeRecords(isGone: (rule: RuleRecord) => boolean, by: string): Promise<void> {
    const { metadata, repositories } = this.#parts
    return repositories.commitRules(() => metadata.accessAll('rule').filter(isGone).map(removal), by)
  }

  /** `pick`: chooses among the repository's own blocks, as they are when no other change is under way. */
  removeOwnBlocks(record: RepositoryRecord, pick: (own: BlockRule[]) => BlockRule[], by: string): Promise<void> {
    return this.#changeOwn(record, by, (rules) => {
      const gone = pick(rules.blocked)
      return { ...rules, blocked: rules.blocked.filter((block) => !gone.includes(block)) }
    })
  }

  async #changeOwn({ key }: RepositoryRecord, by: string, change: (own: RepositoryRules) => RepositoryRules) {
    await this.#parts.repositories.update(
      key,
      ({ rules = NO_RULES }) => {
        const changed = change({ ...rules, blocked: ownBlocks(rules) })
        if (changed.blocked.length > MAX_RULES || changed.reservedNames.length > MAX_RULES) throw tooMany(key)
        return { rules: changedRules(changed, {}) ?? null }
      },
      by,
    )
  }

  #repository(scope: string): RepositoryRecord {
    const record = this.#parts.metadata.scope(scope)
    if (!record) throw new RegistryError('conflict', 'The repository of the rule was deleted')
    return record
  }

  /** Throws unless the holder of the draft exists and has room for its share of the rules. */
  #checkHolder(draft: RuleDraft, rules: readonly RuleRecord[]): void {
    const { project, scope } = draft
    if (project !== undefined && !this.#parts.metadata.access('project', project))
      throw new RegistryError('invalid', `There is no project ${project}`, { code: 'project_missing' })
    const holder = scope === undefined ? (project ?? 'The registry') : this.#repository(scope).key
    if (rules.filter((rule) => holderOf(rule) === holderOf(draft)).length > MAX_RULES) throw tooMany(holder)
  }

  /** The step that enforces a rule of the registry which is a setting; undefined: the rule is none. */
  #settingFor(terms: RuleTerms): Step | undefined {
    const { metadata } = this.#parts
    if (terms.kind === 'advisories') {
      const record = { ...(metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY), blockFrom: terms.blockFrom }
      return { kind: 'access', subject: 'advisoryPolicy', id: record.id, record }
    }
    if (terms.kind !== 'minimum_age') return undefined
    const before = metadata.access('safeguards', 'registry') ?? NO_SAFEGUARDS
    const exceptions = joined(before.exceptions, terms.exceptions)
    const record = { ...before, minimumAgeDays: terms.days, exceptions }
    return { kind: 'access', subject: 'safeguards', id: record.id, record }
  }

  #withPlatforms(rule: RuleRecord): RuleRecord[] {
    if (rule.terms.kind !== 'block') return [rule]
    const beside = this.#parts.metadata
      .accessAll('rule')
      .filter((one) => holderOf(one) === holderOf(rule) && one.onlyReports === rule.onlyReports)
    const blocks = beside.flatMap(({ terms }) => (terms.kind === 'block' ? [terms.block] : []))
    const platforms = platformsOf(rule.terms.block, blocks)
    return [rule, ...beside.filter(({ terms }) => terms.kind === 'block' && platforms.includes(terms.block))]
  }
}

/** The blocks that were made for the platforms of an index, unless another block names the index, too. */
function platformsOf(index: BlockRule, all: readonly BlockRule[]): BlockRule[] {
  const { name, versions } = index
  const others = all.filter((one) => one !== index && one.name === name)
  if (versions === undefined || others.some((one) => one.versions === versions)) return []
  return others.filter(({ reason }) => reason.startsWith(platformMark(versions)))
}

function withTerms(rules: RepositoryRules, terms: RuleTerms): RepositoryRules {
  if (terms.kind === 'reserved_name') return { ...rules, reservedNames: joined(rules.reservedNames, [terms.name]) }
  if (terms.kind === 'minimum_age')
    return {
      ...rules,
      cooldownDays: terms.days,
      cooldownExceptions: joined(rules.cooldownExceptions, terms.exceptions),
    }
  if (terms.kind !== 'block') return rules
  const { block } = terms
  const isKnown = rules.blocked.some((one) => one.name === block.name && isDeepStrictEqual(one, block))
  return isKnown ? rules : { ...rules, blocked: [...rules.blocked, block] }
}

/** The content from which the id of a repository's own rule follows; '': the rule has no id. */
function contentOf(terms: RuleTerms): BlockRule | string {
  if (terms.kind === 'block') return terms.block
  return terms.kind === 'reserved_name' ? terms.name : ''
}

function isInRepository({ scope, onlyReports }: RuleDraft): boolean {
  return scope !== undefined && !onlyReports
}

/** Equal for a rule and for the one that only reports and which it ends. A holder tries one minimum age and one threshold at a time. */
function trialOf(rule: RuleDraft): string {
  const content = contentOf(rule.terms)
  return JSON.stringify([holderOf(rule), rule.terms.kind, content && [rule.format, fingerprintOf(content)]])
}

function identityOf(rule: RuleDraft): string {
  return `${rule.onlyReports === true} ${trialOf(rule)}`
}

function holderOf({ project = '', scope = '' }: RuleDraft): string {
  return `${project}/${scope}`
}

function groupedByScope(drafts: readonly RuleDraft[]): [string | undefined, RuleDraft[]][] {
  const scopes = new Set(drafts.map(({ scope }) => scope))
  return [...scopes].map((scope) => [scope, drafts.filter((draft) => draft.scope === scope)])
}

function joined(some: readonly string[], more: readonly string[]): string[] {
  return [...new Set([...some, ...more])]
}

function removal({ id }: RuleRecord): Step {
  return { kind: 'access', subject: 'rule', id, record: null }
}

function tooMany(holder: string): RegistryError {
  return new RegistryError(
    'conflict',
    `${holder} would have more than ${MAX_RULES} rules. Remove some, or block the whole name, which takes one`,
  )
}
