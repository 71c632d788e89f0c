/** Verdaccio's patterns for package names, as the paths of grants and as globs. */
import type { RightPath } from '../../people/people.js'

/** Verdaccio's `*` matches no slash, so `*` alone leaves out scoped names, which a prefix cannot. undefined: no path means the same. */
export function pathOf(pattern: string): RightPath | undefined {
  if (pattern === '**') return { path: '' }
  if (/^@\*\/\*+$/.test(pattern)) return { path: '@' }
  const [, name, stars] = /^((?:@[\w.-]+\/)?[\w.-]*)(\**)$/.exec(pattern) ?? []
  if (name) return stars ? { path: name } : { path: name, exact: true }
  const [, scope] = /^(@[\w.-]+)\*\/\*+$/.exec(pattern) ?? []
  return scope ? { path: scope } : undefined
}

/** A path that covers all names of a pattern, and possibly others that begin like it. */
export function pathAround(pattern: string): RightPath {
  return pathOf(pattern) ?? { path: /^[\w@/.-]*/.exec(pattern.replace(/^!.*|.\(.*/, ''))?.[0] ?? '' }
}

/** The pattern in lowercase, and in the capitals of those names that it matches regardless of case; without the pattern itself. */
export function otherSpellings(pattern: string, names: readonly string[]): string[] {
  const { path, exact } = pathAround(pattern)
  const lowercase = path.toLowerCase()
  const beginnings = names
    .map((name) => (exact ? name : name.slice(0, path.length)))
    .filter((beginning) => beginning.toLowerCase() === lowercase)
  const others = [...new Set([lowercase, ...beginnings.sort()])].filter((beginning) => beginning !== path)
  return others.map((beginning) => beginning + pattern.slice(path.length))
}

export function globOf(pattern: string): string {
  return pattern.replace(/\*+/g, '*')
}
