/**
 * What a principal may read of a repository in which the decision depends on the path. These rights refer to no principal, so everybody
 * with the same digest can share what is made from them. They say nothing about staleness.
 */
import { sha256 } from '../../runtime/sha256.js'
import { beginsWith, splitsPrefix } from './path.js'
import { type AccessRule, allowedPrefixes, applyRule } from './rule.js'

export interface PathRights {
  /** Hexadecimal, and equal on all machines for equal rights. */
  readonly digest: string
  /** The patterns of the denies. */
  readonly denied: readonly string[]
  /** Prefixes of all paths that may be allowed; [] means none. */
  readonly prefixes: readonly string[]
  allows(path: string): boolean
}

export const ALL_PATHS: PathRights = { digest: '', denied: [], prefixes: [''], allows: () => true }

/** undefined: the decision is the same for every path. `isIndex` tells the files that need the right to the whole repository. */
export function pathRightsOf(rule: AccessRule, isIndex: (path: string) => boolean): PathRights | undefined {
  if (rule.decision) return undefined
  const [denied = [], ...allowed] = [rule.denies, rule.open, rule.allows].map((parts) =>
    parts.map(({ path }) => path).sort(),
  )
  return {
    digest: digestOf([denied, allowed, rule.scopes]),
    denied,
    prefixes: allowedPrefixes(rule),
    allows: (path) => applyRule(rule, path).allowed && !isIndex(path),
  }
}

export function withDenies(rights: PathRights, denied: readonly string[]): PathRights {
  return {
    digest: digestOf([rights.digest, denied]),
    denied: [...rights.denied, ...denied],
    prefixes: rights.prefixes,
    allows: (path) => rights.allows(path) && !denied.some((pattern) => beginsWith(path, pattern)),
  }
}

/** Whether a package with this folder may be read. undefined: it may, but some of its files may be denied. */
export function allowsFolder(rights: PathRights, folder: string): boolean | undefined {
  if (!rights.allows(folder)) return false
  return rights.denied.some((pattern) => splitsPrefix(pattern, folder)) ? undefined : true
}

function digestOf(value: unknown): string {
  return sha256(JSON.stringify(value)).slice(0, 32)
}
