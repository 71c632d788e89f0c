/** Sets of names or paths that are given by their beginnings. */
import { byBytes } from './byte-order.js'

/** The intersection of two prefixes; undefined: no path has both. */
export function intersectPrefixes(a: string, b: string): string | undefined {
  if (a.startsWith(b)) return a
  return b.startsWith(a) ? b : undefined
}

/** Sorts prefixes and drops those that are covered by another one. */
export function withoutNestedPrefixes(prefixes: readonly string[]): string[] {
  const kept: string[] = []
  for (const prefix of [...prefixes].sort(byBytes)) {
    const last = kept.at(-1)
    if (last === undefined || !prefix.startsWith(last)) kept.push(prefix)
  }
  return kept
}

/** The prefixes to search for paths that begin with `prefix` and with one of `allowedPrefixes`, and come after a cursor. In order. */
export function prefixesToSearch(
  allowedPrefixes: readonly string[],
  prefix: string,
  after: string | undefined,
): string[] {
  return allowedPrefixes.flatMap((one) => {
    const within = intersectPrefixes(one, prefix)
    const behind =
      within !== undefined && after !== undefined && !after.startsWith(within) && byBytes(after, within) > 0
    return within === undefined || behind ? [] : [within]
  })
}
