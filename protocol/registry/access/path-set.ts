/**
 * Sets of paths: those that match a pattern (path.ts), without its exceptions. Sets are plain data, so equal JSON means equal sets. The
 * answers about many paths at once are cautious: where they cannot tell, they say that it depends on the path.
 */
import { sha256 } from '../../runtime/sha256.js'
import { beginsWith, coversPrefix, literalPrefix, splitsPrefix } from './path.js'

export interface PathSet {
  readonly pattern: string
  readonly except: readonly PathSet[]
}

const NONE: readonly PathSet[] = []
const MOST_COMPARISONS = 200_000

export function pathSet(pattern: string, except: readonly PathSet[] = NONE): PathSet {
  return { pattern, except }
}

export function hasPath({ pattern, except }: PathSet, path: string): boolean {
  return beginsWith(path, pattern) && !anyHasPath(except, path)
}

export function anyHasPath(sets: readonly PathSet[], path: string): boolean {
  for (const set of sets) if (hasPath(set, path)) return true
  return false
}

/** Whether the sets have all paths that begin with `prefix`, or none; undefined: that depends on the path. */
export function coverage(sets: readonly PathSet[], prefix: string): boolean | undefined {
  let found: false | undefined = false
  for (const { pattern, except } of sets) {
    const isCovered = coversPrefix(pattern, prefix)
    if (!isCovered && !splitsPrefix(pattern, prefix)) continue
    const excepted = coverage(except, prefix)
    if (isCovered && excepted === false) return true
    if (excepted !== true) found = undefined
  }
  return found
}

/**
 * The paths that match one of the patterns and are in none of the sets; undefined: there are known to be none. The result is no larger than
 * the arguments, and the search for patterns that the sets cover stops after `MOST_COMPARISONS`.
 */
export function remainderOf(patterns: readonly string[], sets: readonly PathSet[]): PathSet | undefined {
  const plain = new Set(sets.filter(({ except }) => except.length === 0).map(({ pattern }) => pattern))
  const size = sets.reduce((sum, { except }) => sum + 1 + except.length, 0)
  const isCovered = (pattern: string) => coverage(sets, literalPrefix(pattern)) === true
  const left = [...new Set(patterns)]
    .filter((pattern) => !plain.has(pattern))
    .filter((pattern, index) => index * size > MOST_COMPARISONS || !isCovered(pattern))
  return left.length === 0 ? undefined : pathSet('', [...sets, outside(left)])
}

/** The paths of a set that match one of the patterns. */
export function narrowedTo(set: PathSet, patterns: readonly string[]): PathSet {
  return patterns.includes('') ? set : pathSet(set.pattern, [...set.except, outside(patterns)])
}

/** The paths that match none of the patterns. */
function outside(patterns: readonly string[]): PathSet {
  return pathSet(
    '',
    patterns.map((pattern) => pathSet(pattern)),
  )
}

/** The sets in an order that does not depend on how they were found, and each of them once. */
export function inOrder(sets: readonly PathSet[]): PathSet[] {
  const byDigest = new Map(sets.map((set) => [digestOfSet(set), set]))
  return [...byDigest].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, set]) => set)
}

/** Equal for equal sets, in whatever order. */
export function digestOfSets(sets: readonly PathSet[]): string {
  return sha256(inOrder(sets).map(digestOfSet).join())
}

/** Requests ask for digests again and again, and a set can have thousands of patterns. */
const digests = new WeakMap<PathSet, string>()

function digestOfSet(set: PathSet): string {
  const digest = digests.get(set) ?? sha256(JSON.stringify(set))
  digests.set(set, digest)
  return digest
}
