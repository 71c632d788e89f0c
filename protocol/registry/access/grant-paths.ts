/**
 * Converts between the paths that a grant is meant to cover and the fields of its record. The record is written so that code which does not
 * know `exact` or `except` allows no more than is meant: older nodes read the same records.
 */
import type { GrantRecord } from '../../contract/records/people.js'
import { intersectPrefixes } from '../../runtime/prefixes.js'
import { beginsWith, literalPrefix, namesOne } from './path.js'

export interface GrantCoverage {
  /** '' means every path. */
  path: string
  /** The path names one file, folder or package, and has no slash at its end. Otherwise all paths that begin with it are meant. */
  exact?: boolean | undefined
  /** Paths that the grant leaves out, as people write them (`patternOf`). */
  except?: readonly string[] | undefined
}

type StoredPaths = Pick<GrantRecord, 'path' | 'exact' | 'except' | 'within'>

/** No path contains a backslash, so an older node allows nothing by this one. */
const NO_PATH = '\\upgrade Cairn to apply the exceptions of this grant\\'

export function storedPaths(
  { path: meant, exact, except = [] }: GrantCoverage,
  effect: 'allow' | 'deny' | undefined,
): StoredPaths {
  const allows = effect !== 'deny'
  const path = exact && allows ? `${meant}/` : meant
  const plain = exact ? { path, exact } : { path }
  if (except.length === 0) return plain
  return { ...plain, ...(allows && { path: NO_PATH, within: path }), except: [...except] }
}

export function coverageOf({ path: stored, exact, except, within }: StoredPaths): GrantCoverage {
  const path = stored === NO_PATH ? (within ?? stored) : stored
  return { ...(exact ? { path: path.replace(/\/$/, ''), exact } : { path }), ...(except && { except }) }
}

/** Whether `outer` is known to cover all paths of `inner`. Exceptions are not looked at. */
export function includesPath(outer: GrantCoverage, inner: GrantCoverage): boolean {
  if (outer.path === inner.path && (inner.exact || !outer.exact)) return true
  return beginsWith(literalPrefix(folderOf(inner)), folderOf(outer))
}

/** Whether the two may have a path in common. Exceptions are not looked at. */
export function overlaps(one: GrantCoverage, other: GrantCoverage): boolean {
  return intersectPrefixes(literalPrefix(folderOf(one)), literalPrefix(folderOf(other))) !== undefined
}

/** Why an exception is a mistake in a grant; undefined: it is none. */
export function faultOfException(covered: GrantCoverage, written: string): string | undefined {
  const exception = { path: written.replace(/\*$/, ''), exact: namesOne(written) }
  if (includesPath(exception, covered)) return `The exception ${written} leaves nothing of the grant`
  if (overlaps(exception, covered)) return undefined
  return `The exception ${written} lies outside the grant's path ${covered.path}. Write it from the root of the repository`
}

function folderOf({ path, exact }: GrantCoverage): string {
  return exact ? `${path}/` : path
}
