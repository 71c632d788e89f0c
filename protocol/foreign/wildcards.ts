/** Patterns as Artifactory and Nexus read them: `*` stands for any characters, also slashes, and `?` for one. */
import { matches } from '../runtime/glob.js'

/** Matching with `?` takes time in proportion to the product of both lengths. */
export const LONGEST_PATTERN = 1024

export function matchesWildcards(pattern: string, text: string): boolean {
  if (!pattern.includes('?')) return matches(pattern, text)
  const [wanted, given] = [Array.from(pattern), Array.from(text)]
  let [inPattern, inText, afterStar, starEnd] = [0, 0, -1, 0]
  while (inText < given.length) {
    const next = wanted[inPattern++]
    if (next === '*') [afterStar, starEnd] = [inPattern, inText]
    else if (next === '?' || next === given[inText]) inText++
    else if (afterStar < 0) return false
    else [inPattern, inText] = [afterStar, ++starEnd]
  }
  return wanted.slice(inPattern).every((left) => left === '*')
}

/** What every text that matches the pattern begins with. */
export function literalPrefix(pattern: string): string {
  return pattern.split(/[*?]/, 1)[0] ?? ''
}
