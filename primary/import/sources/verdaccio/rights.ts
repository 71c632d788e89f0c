/**
 * Translates Verdaccio's package rules into as few rights as a person would write. Its first matching rule decides, so a rule's right has
 * the earlier rules as exceptions, unless they give the same right.
 */
import type { Action } from '../../../../protocol/contract/records/people.js'
import { includesPath, overlaps } from '../../../../protocol/registry/access/grant-paths.js'
import type { RightHolder, RightPath, SourceRight } from '../../people/people.js'
import type { SourceRepository } from '../../source.js'
import type { PackageRule } from './configuration.js'
import { otherSpellings, pathAround, pathOf } from './patterns.js'

/** A rule lets one holder do one thing. */
interface RulePermit {
  holder: RightHolder
  action: Action
  rule: PackageRule
  path: RightPath
  /** The earlier rules that take packages away from it. */
  closed: PackageRule[]
}

type NarrowedPermit = RulePermit & { except: RightPath[] }

type SpelledRule = PackageRule & { isOtherSpelling?: true }

const LISTS: [Action, (rule: PackageRule) => string[]][] = [
  ['read', ({ access }) => access],
  ['write', ({ publish }) => publish],
  ['delete', ({ unpublish, publish }) => (unpublish.length > 0 ? unpublish : publish)],
]
/** This pattern matches no slash, and so all names except those with a scope. */
const UNSCOPED = '*'
const SCOPED: RightPath = { path: '@' }

/** Verdaccio matches names regardless of case, and grants do not. So each rule is repeated for the other spellings among `names`. */
export function withOtherSpellings(rules: readonly PackageRule[], names: readonly string[]): SpelledRule[] {
  return rules.flatMap((rule) => [
    rule,
    ...otherSpellings(rule.pattern, names).map((pattern): SpelledRule => ({ ...rule, pattern, isOtherSpelling: true })),
  ])
}

export function rightsOfRules(
  rules: readonly SpelledRule[],
  repositories: readonly SourceRepository[],
  holderOf: (word: string) => RightHolder,
  losses: Set<string>,
): SourceRight[] {
  const permits = permitsOf(rules, holderOf, losses)
  return repositories.flatMap((repository) => {
    const rights = new Map<string, SourceRight>()
    for (const { holder, action, rule, path, except } of withoutCovered(permitsIn(repository, permits))) {
      const key = JSON.stringify([holder, path, except])
      const actions = [...(rights.get(key)?.actions ?? []), action]
      const origin = `the rule ${rule.pattern}`
      rights.set(key, { holder, repository: repository.name, actions, paths: [path], except, origin })
    }
    return [...rights.values()]
  })
}

function permitsOf(
  rules: readonly SpelledRule[],
  holderOf: (word: string) => RightHolder,
  losses: Set<string>,
): RulePermit[] {
  const permits: RulePermit[] = []
  for (const [action, written] of LISTS) {
    const lists = new Map(rules.map((rule) => [rule, wordsOf(rule, rules, written, holderOf, losses)]))
    const listOf = (rule: SpelledRule) => lists.get(rule) ?? []
    for (const [place, rule] of rules.entries())
      for (const word of listOf(rule)) {
        const holder = holderOf(word)
        const own = rule.pattern === UNSCOPED ? { path: '' } : pathOf(rule.pattern)
        if (!own) {
          losses.add(
            `Cairn cannot express the pattern ${rule.pattern}, so the rights that it gives to ${word} are left out.`,
          )
          continue
        }
        const others = rules.slice(0, place).filter((one) => !listOf(one).some((w) => includes(holderOf(w), holder)))
        const lacksUnscoped = others.some(({ pattern }) => pattern === UNSCOPED)
        if (lacksUnscoped && !overlaps(own, SCOPED)) continue
        const path = lacksUnscoped && own.path === '' ? SCOPED : own
        const closed = others.filter(({ pattern }) => pattern !== UNSCOPED && overlaps(pathAround(pattern), path))
        for (const { pattern } of closed.filter((one) => !pathOf(one.pattern)))
          losses.add(
            `Cairn cannot express the pattern ${pattern}, so the rights that ${rule.pattern} gives to ${word} leave out ${pathAround(pattern).path}*.`,
          )
        permits.push({ holder, action, rule, path, closed })
      }
  }
  return permits
}

/** Older versions of Verdaccio leave another spelling to the later rules, so it gets only the rights that those give as well. */
function wordsOf(
  rule: SpelledRule,
  rules: readonly SpelledRule[],
  listOf: (rule: PackageRule) => string[],
  holderOf: (word: string) => RightHolder,
  losses: Set<string>,
): string[] {
  if (!rule.isOtherSpelling) return listOf(rule)
  const path = pathAround(rule.pattern)
  const later = rules.slice(rules.indexOf(rule) + 1).filter(({ pattern }) => overlaps(pathAround(pattern), path))
  const isGiven = (word: string) =>
    later.length > 0 && later.every((one) => listOf(one).some((other) => includes(holderOf(other), holderOf(word))))
  for (const word of listOf(rule).filter((one) => !isGiven(one)))
    losses.add(
      `No rule is spelled ${rule.pattern}, and only newer versions of Verdaccio ignore case, so some rights of ${word} there are left out.`,
    )
  return listOf(rule).filter(isGiven)
}

/** The rights to the members of a virtual repository guard their packages, and decide who may publish. */
function permitsIn({ name, type }: SourceRepository, permits: readonly RulePermit[]): NarrowedPermit[] {
  const isAsked = ({ proxy }: PackageRule) => proxy.some((uplink) => name.endsWith(`-${uplink}`))
  return permits
    .filter(({ action, rule }) => type === 'local' || (action === 'read' && (type === 'virtual' || isAsked(rule))))
    .map((permit) => {
      const { closed, rule } = permit
      // The names of a rule without an uplink are reserved, so no remote member is asked for them.
      const exceptions = { local: closed, remote: closed.filter(({ proxy }) => proxy.length > 0), virtual: [] }[type]
      const all = [
        ...exceptions.map(({ pattern }) => pathAround(pattern)),
        ...(rule.pattern === UNSCOPED ? [SCOPED] : []),
      ]
      return { ...permit, except: outermost(all, includesPath) }
    })
    .filter(({ path, except }) => !except.some((one) => includesPath(one, path)))
}

function withoutCovered(permits: readonly NarrowedPermit[]): NarrowedPermit[] {
  return outermost(
    permits,
    (outer, inner) =>
      outer.action === inner.action &&
      includes(outer.holder, inner.holder) &&
      includesPath(outer.path, inner.path) &&
      outer.except.every((gap) => !overlaps(gap, inner.path) || inner.except.some((own) => includesPath(own, gap))),
  )
}

/** Drops each item that another one covers. Of items that cover each other, one stays. */
function outermost<T>(items: readonly T[], covers: (outer: T, inner: T) => boolean): T[] {
  let kept: T[] = []
  for (const item of items)
    if (!kept.some((one) => covers(one, item))) kept = [...kept.filter((one) => !covers(item, one)), item]
  return kept
}

function includes(wider: RightHolder, holder: RightHolder): boolean {
  if ('name' in wider) return 'name' in holder && wider.kind === holder.kind && wider.name === holder.name
  return wider.kind === 'everybody' || holder.kind !== 'everybody'
}
