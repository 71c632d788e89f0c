/** Makes a row of the overview from the rules of one kind, and has the words that all rows share. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import type { RuleInForce } from '../../../protocol/rest/shapes/rules.js'
import { someOf } from '../../../protocol/runtime/some-of.js'

export type GuardGap = GuardRow['gaps'][number]

/** The repositories that the overview is about, and the rules that apply in at least one of them. */
export interface GuardedRepositories {
  repositories: readonly RepositoryRecord[]
  rules: readonly RuleInForce[]
}

export const SAFEGUARDS_PAGE = '/admin/safeguards'

/** With more rules than this, the summary counts them. */
const MOST_QUOTED = 2

export interface GuardOfRules extends Pick<GuardRow, 'guard' | 'title' | 'page'> {
  rules: readonly RuleInForce[]
  /** The summary while there is no rule. */
  whenOff: string
  /** Gaps besides those of the rules themselves. */
  gaps?: readonly GuardGap[]
}

export function rowOfRules({ rules, whenOff, gaps = [], ...guard }: GuardOfRules): GuardRow {
  const enforced = rules.filter(({ only_reports }) => !only_reports)
  const own = rules.flatMap((rule) => rule.gaps.map(({ reason }) => ({ reason, page: pageOfRule(rule, guard.page) })))
  return {
    ...guard,
    state: enforced.length > 0 ? 'on' : rules.length > 0 ? 'reports' : 'off',
    summary: rules.length === 0 ? whenOff : summaryOf(rules),
    repositories: keysOf(enforced.length > 0 ? enforced : rules),
    stopped: [],
    gaps: [...new Map([...own, ...gaps].map((gap) => [gap.reason, gap])).values()],
  }
}

export function keysOf(rules: readonly RuleInForce[]): string[] {
  return [...new Set(rules.flatMap(({ repositories }) => repositories))].sort()
}

/** One gap for all the names, or none if there is no name. `sentence` gets them as a short list. */
export function gapAbout(names: readonly string[], page: string, sentence: (names: string) => string): GuardGap[] {
  return names.length === 0 ? [] : [{ reason: sentence(someOf([...new Set(names)].sort())), page }]
}

export function repositoryPage(key: string, tab: string): string {
  return `/browse/${encodeURIComponent(key)}/${tab}`
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

function summaryOf(rules: readonly RuleInForce[]): string {
  const sentences = [
    ...new Set(rules.map((one) => (one.only_reports ? `Only reports: ${one.sentence}` : one.sentence))),
  ]
  if (sentences.length <= MOST_QUOTED) return sentences.join(' ')
  const reporting = rules.filter(({ only_reports }) => only_reports).length
  return `There are ${rules.length} rules${reporting > 0 ? `, and ${reporting} of them refuse nothing yet` : ''}.`
}

function pageOfRule({ origin }: RuleInForce, fallback: string): string {
  return origin.key === null || origin.kind === 'project' ? fallback : repositoryPage(origin.key, 'rules')
}
