/** Files understand the words of the command line and the console, besides the names of REST, and suggest the word that a typo meant. */
import { bytesIn } from '../../../protocol/runtime/amount.js'
import { nearest } from '../../../protocol/runtime/nearest.js'
import type { BoundSection } from './bound-section.js'

const LONGEST_WORD = 100

/** The other names of a section's fields: its own, `public` for `is_public`, and `quota` for `quota_bytes`. */
export function synonymsOf({ declared, types }: BoundSection): Map<string, string> {
  const short = [...types.keys()].map((field): [string, string] => [field.replace(/^is_|_bytes$/, ''), field])
  return new Map([...short, ...Object.entries(declared.synonyms ?? {})].filter(([word]) => !types.has(word)))
}

export function isSize(field: string): boolean {
  return field.endsWith('_bytes')
}

/** Turns a size such as `10GiB` into bytes. Any other value is returned as it is. */
export function withSizeRead(field: string, written: unknown): unknown {
  return (isSize(field) && typeof written === 'string' ? bytesIn(written) : undefined) ?? written
}

export class Spelling {
  readonly #section: BoundSection
  readonly #synonyms: ReadonlyMap<string, string>

  constructor(section: BoundSection) {
    this.#section = section
    this.#synonyms = synonymsOf(section)
  }

  /** The name in REST. An unknown word is returned as it is. */
  fieldOf(written: string): string {
    const word = written.replaceAll('-', '_')
    return this.#section.types.has(word) ? word : (this.#synonyms.get(word) ?? written)
  }

  /** `directives`: the words that an entry may have besides its fields. */
  unknownField(word: string, directives: readonly string[]): string {
    return unknownWord('field', word, [...this.#section.types.keys()], [...this.#synonyms.keys(), ...directives])
  }
}

/** Lists `known` only if there is nothing to suggest. `others` may be suggested, too. */
export function unknownWord(noun: string, typed: string, known: readonly string[], others: readonly string[]): string {
  const word = typed.slice(0, LONGEST_WORD)
  const all = [...known, ...others]
  const related = all.filter((one) => word.length > 2 && (one.includes(word) || one.startsWith(word.replace(/s$/, ''))))
  const meant = nearest(word, all) ?? all.find((one) => isSwapped(word, one)) ?? related.slice(0, 3).join(' or ')
  return `There is no ${noun} ${word}${meant ? `. Did you mean ${meant}?` : `; there are ${known.join(', ')}`}`
}

/** Two swapped letters count as two edits, which is too many for a short word. */
function isSwapped(word: string, other: string): boolean {
  return word.length === other.length && [...word].sort().join('') === [...other].sort().join('')
}
