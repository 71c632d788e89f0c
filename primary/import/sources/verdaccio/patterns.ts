/** Verdaccio's patterns for package names, as the paths of grants and as globs. */
import type { RightPath } from '../../people/people.js'

const FIRST_CHARACTERS = [...'abcdefghijklmnopqrstuvwxyz0123456789@']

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

export function overlap(one: RightPath, other: RightPath): boolean {
  const [a, b] = [prefixOf(one), prefixOf(other)]
  return a.startsWith(b) || b.startsWith(a)
}

/**
 * Prefixes within `path` that stay clear of the exceptions. A complete list would take dozens for each character of each exception, so these
 * cover the given names, and all names that differ from the exceptions in their first character.
 */
export function pathsBeside({ path }: RightPath, except: readonly RightPath[], names: readonly string[]): RightPath[] {
  const wanted = [...(path === '' ? FIRST_CHARACTERS : []), ...names.map((name) => `${name}/`)]
  const found = wanted
    .filter((one) => one.startsWith(path))
    .flatMap((one) => {
      for (let length = path.length + 1; length <= one.length; length++)
        if (!except.some((other) => overlap({ path: one.slice(0, length) }, other))) return one.slice(0, length)
      return []
    })
  return [...new Set(found)].sort().map((prefix) => ({ path: prefix }))
}

export function globOf(pattern: string): string {
  return pattern.replace(/\*+/g, '*')
}

function prefixOf({ path, exact }: RightPath): string {
  return exact ? `${path}/` : path
}
