/** Patterns as Artifactory and Nexus read them: `*` stands for any characters, also slashes, and `?` for one. */
import { matches } from '../../runtime/glob.js'

/** Matching with `?` takes time in proportion to the product of both lengths. */
export const LONGEST_PATTERN = 1024

/** Counts the work of comparisons. A step takes about as long as comparing two characters in a loop. */
export interface StepCounter {
  /** Throws `too_large`. */
  spendSteps(steps: number): void
}

/** The engine's own search for a text passes this many characters in the time of one step. */
const CHARACTERS_PER_STEP = 4
const [STAR, QUESTION_MARK] = ['*'.charCodeAt(0), '?'.charCodeAt(0)]

export function matchesWildcards(pattern: string, text: string, counter?: StepCounter): boolean {
  counter?.spendSteps(pattern.length + text.length / CHARACTERS_PER_STEP)
  if (!pattern.includes('?')) return matches(pattern, text)
  let [inPattern, inText, afterStar, starEnd, steps] = [0, 0, -1, 0, 0]
  for (; inText < text.length; steps++) {
    const next = pattern.charCodeAt(inPattern++)
    if (next === STAR) {
      afterStar = inPattern
      starEnd = inText
    } else if (next === QUESTION_MARK) inText += widthAt(text, inText)
    else if (next === text.charCodeAt(inText)) inText++
    else if (afterStar < 0) break
    else {
      starEnd += widthAt(text, starEnd)
      inPattern = afterStar
      inText = starEnd
    }
  }
  counter?.spendSteps(steps)
  while (pattern.charCodeAt(inPattern) === STAR) inPattern++
  return inText === text.length && inPattern >= pattern.length
}

/** A character outside the basic plane takes two code units. */
function widthAt(text: string, at: number): number {
  return (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1
}

/** What every text that matches the pattern begins with. */
export function literalPrefix(pattern: string): string {
  return pattern.split(/[*?]/, 1)[0] ?? ''
}
