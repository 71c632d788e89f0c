/**
 * Decides whether a version satisfies the requirement of a dependency. It reads the notation that most ecosystems share: comparisons
 * separated by commas, the operators for compatible releases, and intervals. A bare version matches only itself, since resolvers choose it
 * unless another requirement wants more. For anything that it does not understand, the result is undefined, never a guess.
 */
import type { Grammar } from '../../format/grammar.js'

type Order = (version: string) => number | undefined

const HOLDS: Readonly<Record<string, (order: number) => boolean>> = {
  '': (order) => order === 0,
  '=': (order) => order === 0,
  '==': (order) => order === 0,
  '!=': (order) => order !== 0,
  '<': (order) => order < 0,
  '<<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>>': (order) => order > 0,
  '>=': (order) => order >= 0,
}

export function admits(requirement: string, version: string, grammar: Grammar = {}): boolean | undefined {
  const text = requirement.trim()
  if (text === '' || text === '*') return true
  if (grammar.admits) return grammar.admits(text, version)
  const order: Order = (other) => grammar.compare?.(version, other)
  const answers = (intervalIn(text) ?? text.split(',')).map((term) => holds(term.trim(), version, order))
  return answers.includes(false) ? false : answers.includes(undefined) ? undefined : true
}

/** Returns the version if the requirement names just one. */
export function pinnedVersion(requirement: string, grammar: Grammar = {}): string | undefined {
  const text = requirement.trim()
  if (grammar.pinned) return grammar.pinned(text)
  // One exact term pins the version, whatever the other terms say.
  const exact =
    text
      .split(',')
      .find((term) => /^\s*=/.test(term))
      ?.trim() ?? text
  const version = exact.replace(/^=+\s*/, '').replace(/^\[([^,]*)(?:,\1)?\]$/, '$1')
  if (!/^v?\d[\w.+:~!-]*$/.test(version)) return undefined
  // Where a format has a notation of its own, a version alone may stand for a range, as in Cargo.
  const later = version.replace(/^v?(\d+\.\d+\.)\d.*$/, '$1999999')
  if (!grammar.admits) return version
  return later !== version && grammar.admits(text, later) === false ? version.replace(/^v/, '') : undefined
}

/** Whether clients install a dependency of this kind (`VersionDependencyKind`) together with the version that declares it. */
export function isInstalled(kind: string | undefined, grammar: Grammar = {}): boolean {
  return kind === 'optional' || kind === 'peer' ? grammar.installsOptionalAndPeers === true : kind !== 'development'
}

/** The comparisons that an interval such as `[1.0, 2.0)` stands for. Unions of intervals lead to a term that is not understood. */
function intervalIn(text: string): string[] | undefined {
  if (!/^[[(]/.test(text)) return undefined
  const [, open, low = '', comma = '', high = '', close] =
    /^([[(])\s*(?:([\w.+-]+)\s*)?(?:(,)\s*(?:([\w.+-]+)\s*)?)?([\])])$/.exec(text) ?? []
  if (open === undefined) return ['?']
  if (comma === '') return [low]
  return [low && `${open === '[' ? '>=' : '>'}${low}`, high && `${close === ']' ? '<=' : '<'}${high}`].filter(Boolean)
}

function holds(term: string, version: string, order: Order): boolean | undefined {
  const [, sign = '', operand] = /^(~[=>]|[<>=!]{0,2})\s*(\w[\w.+:~!-]*?(?:\.\*)?)$/.exec(term) ?? []
  if (operand === undefined) return undefined
  if (operand.endsWith('.*')) return HOLDS[sign]?.(begins(version, operand.split('.').slice(0, -1)) ? 0 : Number.NaN)
  const found = order(operand)
  if (found === undefined) return undefined
  if (!sign.startsWith('~')) return HOLDS[sign]?.(found)
  const numbers = /^\d+(?:\.\d+)*/.exec(operand)?.[0].split('.')
  return numbers && found >= 0 && begins(version, numbers.slice(0, Math.max(1, numbers.length - 1)))
}

/** Missing numbers count as 0. */
function begins(version: string, numbers: readonly string[]): boolean {
  const own = version.split('.')
  return numbers.every((one, i) => Number.parseInt(own[i] ?? '0', 10) === Number(one))
}
