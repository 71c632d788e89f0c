/** Retention rules as sentences, and the usual rules that are offered by a click. */
import type { z } from 'zod'
import { splitVersions } from '../../../protocol/registry/rules/tag-range.js'
import type { policyShape, ruleShape } from '../../../protocol/rest/shapes/retention.js'
import { count } from '../../units.js'
import type { FormatJson } from './kinds.js'
import { inWords } from './sections.js'

export type Rule = z.output<typeof ruleShape>
export type Policy = z.output<typeof policyShape>

/** What rules choose from: versions of a format, copies of an upstream's files, or whatever a project has. */
export type RuleSubject = FormatJson['versioning'] | 'copies' | 'mixed'

/** Plain files and copies have no newer versions, so only time decides about them. */
export function isByTime(subject: RuleSubject): boolean {
  return subject === 'none' || subject === 'copies'
}

export interface UsualRule {
  title: string
  rule: Rule
}

const pullRequests = (versions: string): UsualRule => ({
  title: 'Pull requests after 14 days',
  rule: { name: 'pull requests', versions, keep_newest: 0, keep_days: 14 },
})
const UNTAGGED: UsualRule = {
  title: 'Untagged after 7 days',
  rule: { name: 'untagged', untagged: true, keep_newest: 0, keep_days: 7 },
}
const NEWEST: UsualRule = { title: 'Keep the newest 10', rule: { name: 'newest', keep_newest: 10 } }
const OLD: UsualRule = { title: 'Older than a year', rule: { name: 'old', keep_newest: 0, keep_days: 365 } }
const unused = (keep_newest: number): UsualRule => ({
  title: 'Unused for 90 days',
  rule: { name: 'unused', keep_newest, keep_downloaded_days: 90 },
})

/** Most versions of other formats have no tag, so only images are offered the rule about untagged ones. */
export const USUAL_RULES: Readonly<Record<RuleSubject, readonly UsualRule[]>> = {
  tags: [pullRequests('tag:pr-*'), UNTAGGED, NEWEST],
  prereleases: [pullRequests('*-pr.* *-pr-*'), unused(1), NEWEST],
  numbers: [unused(1), NEWEST],
  mixed: [pullRequests('tag:pr-* *-pr.* *-pr-*'), unused(1), NEWEST],
  none: [unused(0), OLD],
  copies: [unused(0), OLD],
}

/** For example 'Removes untagged versions after 7 days, but keeps the newest 10 of each package.' */
export function ruleInWords(rule: Rule, subject: RuleSubject): string {
  const { keep_newest: newest, keep_days: days, keep_downloaded_days: used } = rule
  const hasTime = days !== undefined || used !== undefined
  if (!hasTime && (isByTime(subject) || newest === 0)) return 'Removes nothing yet: say after how many days.'
  if (subject === 'copies' && rule.untagged) return 'Removes nothing: copies are not chosen by their tags.'
  const when = [
    days !== undefined && ` after ${count(days, 'day')}`,
    used !== undefined && ` once nobody has downloaded them for ${count(used, 'day')}`,
  ].filter((words) => words !== false)
  const kept =
    newest > 0 && !isByTime(subject) ? `, but keeps the newest ${newest === 1 ? 'one' : newest} of each package` : ''
  return `Removes ${concerned(rule, subject)}${when.join(',')}${kept}.`
}

function concerned({ packages, versions, untagged }: Rule, subject: RuleSubject): string {
  const noun =
    subject === 'none' ? 'files' : subject === 'copies' ? 'copies' : subject === 'tags' ? 'images' : 'versions'
  const { range, tags } = splitVersions(versions ?? '')
  const which = [range, tags.length > 0 && `tagged only ${tags.join(' or ')}`].filter(Boolean).join(', or ')
  const first = untagged ? 'untagged ' : versions === undefined && packages === undefined ? 'all ' : ''
  const of = packages === undefined ? '' : ` ${subject === 'none' ? 'named' : 'of'} ${packages}`
  return `${first}${noun}${which && ` ${which}`}${of}`
}

/** undefined: there are no exceptions. */
export function exceptionsInWords({ keep_tags, keep_packages }: Policy): string | undefined {
  const kept = [...keep_tags.map((tag) => `versions tagged ${tag}`), ...keep_packages]
  return kept.length === 0 ? undefined : `No rule removes ${inWords(kept)}.`
}
