/**
 * Path patterns of grants and scopes. A pattern matches all paths that begin with it; `*` stands for any run of characters, and '' matches
 * everything. A pattern made by `exactly` matches one file, folder or package, but no other whose name begins alike.
 */

import type { Grammar } from '../../format/grammar.js'
import { matches } from '../../runtime/glob.js'
import { intersectPrefixes } from '../../runtime/prefixes.js'

/** Marks the end of a name. No path contains it. */
const END = '\0'

/** `path` without a slash at its end. */
export function exactly(path: string): string {
  return path + END
}

/** Whether a path, as people write it, names one thing. `docs/`, `lib-` and `lib*` are the beginning of several. */
export function namesOne(path: string): boolean {
  return /[^/*._-]$/.test(path)
}

/** The path of a grant in the form in which people write it: with `*` at its end if it covers all paths that begin with it. */
export function writtenPath(path: string, isExact: boolean): string {
  return isExact || /^$|[/*]$/.test(path) ? path : `${path}*`
}

/** The pattern of a path as people write it. */
export function patternOf(written: string): string {
  return namesOne(written) ? exactly(written) : written.slice(0, written.endsWith('*') ? -1 : undefined)
}

/** The pattern with those that cover the same packages: in the canonical spelling of the name at its beginning, or in other layouts. */
export function spellingsOf(pattern: string, grammar: Grammar | undefined): string[] {
  if (grammar?.hasLowercasePaths) return [pattern.toLowerCase()]
  if (grammar?.inOtherLayouts) return [pattern, ...grammar.inOtherLayouts(bare(pattern).replace(END, '/'))]
  const canonical = grammar?.path ? undefined : grammar?.name?.bind(grammar)
  return canonical ? [...new Set([pattern, pattern.replace(/^\/?[^/*\0]+/, (name) => canonical(name))])] : [pattern]
}

/** Ignores a leading slash in both arguments. */
export function beginsWith(path: string, pattern: string): boolean {
  if (pattern === '') return true
  if (pattern.endsWith(END)) return beginsWith(`${path}/`, pattern.replace(END, '/'))
  const wanted = bare(pattern)
  return wanted.includes('*') ? matches(`${wanted}*`, bare(path)) : bare(path).startsWith(wanted)
}

/** Whether a pattern matches every path that begins with `prefix`. */
export function coversPrefix(pattern: string, prefix: string): boolean {
  return beginsWith(prefix, pattern.replace(END, '/'))
}

/** Whether a pattern may match some paths that begin with `prefix`, but does not match all of them. */
export function splitsPrefix(pattern: string, prefix: string): boolean {
  const shared = literalPrefix(pattern.replace(END, '/'))
  return !coversPrefix(pattern, prefix) && intersectPrefixes(shared, bare(prefix)) !== undefined
}

/** The literal prefix that all paths covered by a pattern share. */
export function literalPrefix(pattern: string): string {
  return bare(pattern).split(/[*\0]/, 1)[0] ?? ''
}

function bare(path: string): string {
  return path.startsWith('/') ? path.slice(1) : path
}
