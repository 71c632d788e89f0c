/**
 * Measures a JSON text before it is parsed. Parsing cannot be interrupted, and takes 30 times the size of `[{},{},…]` in memory, while code
 * that walks a deep value overflows the stack. Whether the text is JSON at all is left to the parser.
 */
import { pastLimit } from './budget.js'

/** Real documents have one value in 25 bytes or more, so that 32 MiB of them stay below this. */
export const MOST_JSON_VALUES = 2_000_000
export const MOST_JSON_LEVELS = 1000

const [QUOTE, COMMA, BACKSLASH] = [0x22, 0x2c, 0x5c]
/** A curly bracket differs from a square one only in this bit. */
const CURLY = 0x20
const [OPENING, CLOSING] = [0x7b, 0x7d]

/** Throws `too_large` for too many values or levels. `what`: the subject of the error. */
export function checkJsonBudget(text: string, what: string, mostValues: number = MOST_JSON_VALUES): void {
  if (text.length <= Math.min(MOST_JSON_LEVELS, mostValues)) return
  let values = 0
  let level = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) at = endOfString(text, at)
    else if ((code | CURLY) === CLOSING) level--
    else if (code === COMMA || (code | CURLY) === OPENING) {
      if (++values > mostValues) throw pastLimit(what, mostValues, 'values')
      if (code !== COMMA && ++level > MOST_JSON_LEVELS) throw pastLimit(what, MOST_JSON_LEVELS, 'levels of nesting')
    }
  }
}

function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let before = at - 1
    while (text.charCodeAt(before) === BACKSLASH) before--
    if ((at - before) % 2 === 1) return at
  }
  return text.length
}
