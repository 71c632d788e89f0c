/**
 * What a principal may read of a repository in which the decision depends on the path. These rights refer to no principal, so everybody
 * with the same digest can share what is made from them. They say nothing about staleness.
 */
import { sha256 } from '../../runtime/sha256.js'
import { anyHasPath, coverage, digestOfSets, type PathSet } from './path-set.js'
import { type AccessRule, allowedPrefixes, applyRule, outlineOf } from './rule.js'

export interface PathRights {
  /** Hexadecimal, and equal on all machines for equal rights. */
  readonly digest: string
  /** The same as `Gate.deniedPaths`. */
  readonly denied: readonly PathSet[]
  /** Prefixes of all paths that may be allowed; [] means none. */
  readonly prefixes: readonly string[]
  allows(path: string): boolean
}

export const ALL_PATHS: PathRights = { digest: '', denied: [], prefixes: [''], allows: () => true }

/** undefined: the decision is the same for every path. `isIndex` tells the files that need the right to the whole repository. */
export function pathRightsOf(rule: AccessRule, isIndex: (path: string) => boolean): PathRights | undefined {
  if (rule.decision) return undefined
  return {
    digest: digestOf(outlineOf(rule)),
    denied: rule.withheld,
    prefixes: allowedPrefixes(rule),
    allows: (path) => applyRule(rule, path).allowed && !isIndex(path),
  }
}

export function withDenies(rights: PathRights, denied: readonly PathSet[]): PathRights {
  return {
    digest: digestOf([rights.digest, digestOfSets(denied)]),
    denied: [...rights.denied, ...denied],
    prefixes: rights.prefixes,
    allows: (path) => rights.allows(path) && !anyHasPath(denied, path),
  }
}

/** Whether a package with this folder may be read. undefined: it may, but some of its files may be denied. */
export function allowsFolder(rights: PathRights, folder: string): boolean | undefined {
  if (!rights.allows(folder)) return false
  return coverage(rights.denied, folder) === false || undefined
}

function digestOf(value: unknown): string {
  return sha256(JSON.stringify(value)).slice(0, 32)
}
