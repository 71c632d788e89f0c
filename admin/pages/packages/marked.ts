/** Marks the parts of a text that a search has matched. */
import { type Content, html } from '../../html.js'

const SEPARATORS = /[-_./:@\s]/g
const MOST_WORDS = 20
/** A shorter piece of a mistyped word is no likely match. */
const LEAST_PIECE = 3

/** In a name, a word also matches with different hyphens. If a word has a typo, the parts before and after the typo are marked. */
export function marked(text: string, q: string, { isName }: { isName: boolean }): Content {
  const words = q
    .split(/\s+/)
    .filter((word) => word !== '' && !/^(?:licen[cs]e|depends|keyword|property|version):/i.test(word))
  const patterns = words.slice(0, MOST_WORDS).flatMap((word) => (isName ? piecesIn(text, word) : [literal(word)]))
  if (patterns.length === 0) return text
  const parts = text.split(new RegExp(`((?:${patterns.toSorted((a, b) => b.length - a.length).join('|')}))`, 'iu'))
  return parts.map((part, i) => (i % 2 === 1 ? html`<mark>${part}</mark>` : part))
}

/** Patterns for the whole word, or else for its longest beginning and its longest end that the name has. */
function piecesIn(name: string, word: string): string[] {
  const letters = [...word.toLowerCase().replace(SEPARATORS, '')]
  const plain = name.toLowerCase().replace(SEPARATORS, '')
  const lengths = letters
    .map((_, i) => letters.length - i)
    .filter((length) => length >= Math.min(LEAST_PIECE, letters.length))
  const longest = (pieceOf: (length: number) => string[]) =>
    lengths.map(pieceOf).find((piece) => plain.includes(piece.join('')))
  const pieces = [longest((length) => letters.slice(0, length)), longest((length) => letters.slice(-length))]
  return pieces.flatMap((piece) => (piece ? [piece.map(literal).join(`${SEPARATORS.source}*`)] : []))
}

function literal(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&')
}
