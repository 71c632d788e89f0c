/**
 * The patterns of searches, such as `zlib/1.?` and `*@corp/stable`. They are those of Python's fnmatch: `*` stands for any text, `?` for one
 * character, `[02]` for one of these, `[!02]` for any other.
 */
import { type Reference, textOf } from './reference.js'

type PatternPart = typeof ANY_TEXT | ((character: string) => boolean)

const ANY_TEXT = '*'
const PARTS = /\*|\?|\[(?:!(.[^\]]*)|([^!][^\]]*))\]|./gs

/** A pattern may also stand for the beginning of a reference, up to any of its parts, like in the client's own cache. */
export function matcherFor(pattern: string, ignoresCase: boolean): (reference: Reference) => boolean {
  const spelled = (text: string) => (ignoresCase ? text.toLowerCase() : text)
  const parts = [...spelled(pattern).matchAll(PARTS)].map(parsePart)
  return (reference) => {
    const text = spelled(textOf(reference))
    const ends = [...text.matchAll(/[/@]|$/g)].flatMap(({ index }) => [index, index + 1])
    return ends.some((end) => matches(parts, text.slice(0, end)))
  }
}

/** The text before the first part that stands for something else. */
export function literalStart(pattern: string): string {
  return pattern.split(/[*?[]/, 1)[0] ?? ''
}

/** A pattern for registries that only know `*`. It matches at least the same references. */
export function widened(pattern: string): string {
  return pattern.replace(PARTS, (part) => (part === '?' || part.length > 1 ? ANY_TEXT : part))
}

function parsePart([part, others, some]: RegExpMatchArray): PatternPart {
  if (part === ANY_TEXT) return ANY_TEXT
  if (part === '?') return () => true
  const set = others ?? some
  if (set === undefined) return (character) => character === part
  const ranges = [...set.matchAll(/(.)-(.)|./gs)].map(([one, first = one, last = one]) => ({ first, last }))
  // A set can be long, and is asked about every character of thousands of references.
  const known: Record<string, boolean> = {}
  return (character) => {
    known[character] ??= ranges.some(({ first, last }) => first <= character && character <= last)
    return known[character] === (others === undefined)
  }
}

/** Only the last `*` is ever tried with a longer text, so the time grows with the product of the two lengths. */
function matches(parts: readonly PatternPart[], text: string): boolean {
  let [at, star, covered] = [0, -1, 0]
  for (let i = 0; i < text.length;) {
    const part = parts[at]
    if (part === ANY_TEXT) {
      star = at++
      covered = i
    } else if (part?.(text.charAt(i))) {
      at++
      i++
    } else if (star >= 0) {
      at = star + 1
      i = ++covered
    } else return false
  }
  return parts.slice(at).every((part) => part === ANY_TEXT)
}
