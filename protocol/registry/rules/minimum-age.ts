/** Withholds versions from upstreams until they have reached the minimum age, since malicious ones are usually discovered within days. */

import type { Grammar } from '../../format/grammar.js'
import { type JudgedVersion, labelOf, UNDECIDED, type VersionJudge } from '../../format/reason.js'
import { RegistryError } from '../../runtime/errors.js'
import { matches } from '../../runtime/glob.js'
import { parseRange, type VersionRange } from './range.js'

export const DAY_MS = 86_400_000

/** `exceptions`: versions of the package that need not wait. `key`: the repository that has the rule. */
export function minimumAgeJudge(key: string, days: number, exceptions: readonly VersionRange[]): VersionJudge {
  return (judged, nowMs) => {
    if (exceptions.some((includes) => includes(judged.version))) return undefined
    if (isDateOpen(judged)) return UNDECIDED
    const isAllowed = judged.seenAt !== undefined && judged.undated === 'allow'
    if (isAllowed && judged.publishedAt === judged.seenAt) return undefined
    // A version that its own publisher calls young is not taken for an undated one.
    const dated = isAllowed ? { ...judged, seenAt: undefined } : judged
    const untilMs = startMs(dated) + days * DAY_MS
    if (nowMs >= untilMs) return undefined
    const age = days === 1 ? '1 day' : `${days} days`
    const reason = `${startInWords(dated)} and may be used from ${minute(untilMs)}: ${key} has a minimum age of ${age}`
    return { rule: 'cooldown', reason, untilMs }
  }
}

/** Refuses versions that were published after `at` (ISO 8601), until somebody lifts the freeze. */
export function freezeJudge(at: string, exceptions: readonly VersionRange[]): VersionJudge {
  const atMs = Date.parse(at)
  return (judged) => {
    if (exceptions.some((includes) => includes(judged.version))) return undefined
    if (isDateOpen(judged)) return UNDECIDED
    if (startMs(judged) <= atMs) return undefined
    const reason = `${startInWords(judged)}, and the registry accepts nothing newer than ${minute(atMs)}`
    return { rule: 'cooldown', reason, isFrozen: true }
  }
}

/** Parses entries of the form `name` or `name@versions`, and returns the excepted versions of each name. Throws `invalid`. */
export function exceptionsIn(entries: readonly string[], grammar: Grammar): (name: string) => VersionRange[] {
  const parsed = entries.map((text) => {
    // An '@' at the beginning belongs to an npm scope.
    const at = text.indexOf('@', 1)
    const name = at < 0 ? text : text.slice(0, at)
    if (name.trim() !== name || name === '')
      throw new RegistryError('invalid', `${JSON.stringify(text)} is no name, or name@versions`, {
        code: 'rule_invalid',
      })
    return { name, includes: at < 0 ? () => true : parseRange(text.slice(at + 1), grammar) }
  })
  return (name) => parsed.flatMap((one) => (namesPackage(one.name, name, grammar) ? [one.includes] : []))
}

/** Ignores case, because upstreams treat it differently and a name must not evade a rule. */
export function namesPackage(glob: string, name: string, { name: spelled = (text) => text }: Grammar): boolean {
  return matches(spelled(glob).toLowerCase(), spelled(name).toLowerCase())
}

/** The date is known once a file of the version has been requested. */
function isDateOpen({ publishedAt, dateLookup }: JudgedVersion): boolean {
  return publishedAt === '' || dateLookup === 'skipped'
}

function startMs({ seenAt, publishedAt }: JudgedVersion): number {
  return Date.parse(seenAt ?? publishedAt)
}

function startInWords(judged: JudgedVersion): string {
  const label = judged.datedFile === undefined ? labelOf(judged) : `${judged.datedFile} of ${labelOf(judged)}`
  const start = minute(startMs(judged))
  return judged.seenAt === undefined
    ? `${label} was published at ${start}`
    : `${label} has no date from its upstream, was first seen here at ${start}`
}

function minute(ms: number): string {
  return Number.isNaN(ms) ? 'an unknown time' : `${new Date(ms).toISOString().slice(0, 16)}Z`
}
