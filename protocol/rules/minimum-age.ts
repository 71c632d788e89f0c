/** Withholds versions from upstreams until they have reached the minimum age, since malicious ones are usually discovered within days. */
import { RegistryError } from '../errors.js'
import type { Grammar } from '../format/grammar.js'
import { matches } from '../runtime/glob.js'
import { parseRange, type VersionRange } from './range.js'
import { labelOf, UNDECIDED, type VersionJudge } from './reason.js'

export const DAY_MS = 86_400_000

/** `exceptions`: versions of the package that need not wait. `key`: the repository that has the rule. */
export function minimumAgeJudge(key: string, days: number, exceptions: readonly VersionRange[]): VersionJudge {
  return (judged, nowMs) => {
    if (exceptions.some((includes) => includes(judged.version))) return undefined
    if (judged.publishedAt === '') return UNDECIDED
    const publishedMs = Date.parse(judged.publishedAt)
    const untilMs = publishedMs + days * DAY_MS
    if (nowMs >= untilMs) return undefined
    const [from, until] = [minute(publishedMs), minute(untilMs)]
    const age = days === 1 ? '1 day' : `${days} days`
    const reason = `${labelOf(judged)} was published at ${from} and may be used from ${until}: ${key} has a minimum age of ${age}`
    return { rule: 'cooldown', reason, untilMs }
  }
}

/** Refuses versions that were published after `at` (ISO 8601), until somebody lifts the freeze. */
export function freezeJudge(at: string, exceptions: readonly VersionRange[]): VersionJudge {
  const atMs = Date.parse(at)
  return (judged) => {
    if (exceptions.some((includes) => includes(judged.version))) return undefined
    if (judged.publishedAt === '') return UNDECIDED
    const publishedMs = Date.parse(judged.publishedAt)
    if (publishedMs <= atMs) return undefined
    const reason = `${labelOf(judged)} was published at ${minute(publishedMs)}, and the registry accepts nothing newer than ${minute(atMs)}`
    return { rule: 'cooldown', reason }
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

function minute(ms: number): string {
  return Number.isNaN(ms) ? 'an unknown time' : `${new Date(ms).toISOString().slice(0, 16)}Z`
}
