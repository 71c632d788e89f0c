/**
 * Sets of paths: those that match a pattern (path.ts), without its exceptions. Sets are plain data, so equal JSON means equal sets. The
 * answers about many paths at once are cautious: where they cannot tell, they say that it depends on the path.
 */
import { beginsWith, coversPrefix, literalPrefix, splitsPrefix } from './path.js'

export interface PathSet {
  readonly pattern: string
  readonly except: readonly PathSet[]
}

const NONE: readonly PathSet[] = []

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

/** The paths that match a pattern and are in none of the sets; undefined: there are known to be none. */
export function remainderOf(pattern: string, sets: readonly PathSet[]): PathSet | undefined {
  const prefix = literalPrefix(pattern)
  const isPattern = (set: PathSet) => set.pattern === pattern && set.except.length === 0
  const overlapping = sets.filter((set) => !set.except.some(isPattern) && coverage([set], prefix) !== false)
  return overlapping.some(isPattern) || coverage(overlapping, prefix) ? undefined : pathSet(pattern, overlapping)
}

/** The paths of a set that match one of the patterns. */
export function narrowedTo(set: PathSet, patterns: readonly string[]): PathSet {
  if (patterns.includes('')) return set
  const others = pathSet(
    '',
    patterns.map((pattern) => pathSet(pattern)),
  )
  return pathSet(set.pattern, [...set.except, others])
}

/** The sets in an order that does not depend on how they were found, and each of them once. */
export function inOrder(sets: readonly PathSet[]): PathSet[] {
  const byText = new Map(sets.map((set) => [JSON.stringify(set), set]))
  return [...byText].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, set]) => set)
}
