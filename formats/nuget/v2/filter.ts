/**
 * The conditions of `$filter` that clients send (OData 2.0, "Filter System Query Option"): comparisons, `and`, `or`, `not`, and functions on
 * texts. Texts are compared without case, as the public gallery does, and versions in their own order.
 */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { compareVersions } from '../version.js'
import { unquoted } from './key.js'
import { type FeedVersion, PROPERTIES, type PropertyValue } from './properties.js'

export interface Filter {
  matches(version: FeedVersion): boolean
  /** The only package that can match. */
  id: string | undefined
  /** A text that the id of every match contains. It narrows the search at an upstream. */
  word: string | undefined
  /** Only the latest stable version of a package can match, so an upstream's search must tell that one, and no newer prerelease. */
  isLatestOnly: boolean
}

interface Expression {
  of(version: FeedVersion): PropertyValue
  /** The expression is a property, a text, or true for a single id only. */
  property?: string
  literal?: string
  id?: string | undefined
  word?: string | undefined
  isLatestOnly?: boolean | undefined
}

const MAX_FILTER = 4000
const MAX_DEPTH = 50
const TOKEN = /\s*(?:(datetime)?('(?:[^']|'')*')|(-?\d+(?:\.\d+)?)[LMDF]?|([A-Za-z_]\w*)|([(),]))/y

/** Throws `invalid`. */
export function parseFilter(text: string): Filter {
  if (text.length > MAX_FILTER) throw invalid('is too long')
  const whole = new FilterReader(text.trim()).whole()
  const { of, id, word } = whole
  return { matches: (version) => of(version) === true, id, word, isLatestOnly: demandsLatest(whole) }
}

function demandsLatest({ property, isLatestOnly }: Expression): boolean {
  return isLatestOnly ?? property === 'IsLatestVersion'
}

const COMPARISONS: Readonly<Record<string, (order: number) => boolean>> = {
  eq: (order) => order === 0,
  ne: (order) => order !== 0,
  gt: (order) => order > 0,
  ge: (order) => order >= 0,
  lt: (order) => order < 0,
  le: (order) => order <= 0,
}

const FUNCTIONS: Readonly<Record<string, (first: string, second: string) => PropertyValue>> = {
  tolower: (text) => text,
  toupper: (text) => text,
  trim: (text) => text.trim(),
  substringof: (part, text) => text.includes(part),
  startswith: (text, part) => text.startsWith(part),
  endswith: (text, part) => text.endsWith(part),
}

class FilterReader {
  readonly #tokens: string[] = []
  #at = 0
  #depth = 0

  constructor(text: string) {
    TOKEN.lastIndex = 0
    for (let at = 0; at < text.length; at = TOKEN.lastIndex) {
      const [, , quoted, number, word, sign] = TOKEN.exec(text) ?? []
      const token = quoted ?? number ?? word ?? sign
      if (token === undefined) throw invalid(`has something unknown at ${JSON.stringify(text.slice(at, at + 20))}`)
      this.#tokens.push(token)
    }
  }

  whole(): Expression {
    const found = this.#either()
    if (this.#at < this.#tokens.length) throw invalid(`goes on after its end with ${this.#tokens[this.#at]}`)
    return found
  }

  #either(): Expression {
    if (++this.#depth > MAX_DEPTH) throw invalid('is nested too deeply')
    let left = this.#both()
    while (this.#take('or')) {
      const [one, other] = [left, this.#both()]
      left = { of: (version) => one.of(version) === true || other.of(version) === true }
    }
    this.#depth--
    return left
  }

  #both(): Expression {
    let left = this.#negated()
    while (this.#take('and')) {
      const [one, other] = [left, this.#negated()]
      left = {
        of: (version) => one.of(version) === true && other.of(version) === true,
        id: one.id ?? other.id,
        word: one.word ?? other.word,
        isLatestOnly: demandsLatest(one) || demandsLatest(other),
      }
    }
    return left
  }

  #negated(): Expression {
    let isNegated = false
    while (this.#take('not')) isNegated = !isNegated
    const found = this.#comparison()
    return isNegated ? { of: (version) => found.of(version) !== true } : found
  }

  #comparison(): Expression {
    const left = this.#value()
    const compare = COMPARISONS[this.#tokens[this.#at] ?? '']
    if (!compare) return left
    const isEqual = this.#tokens[this.#at++] === 'eq'
    const right = this.#value()
    const id = left.property === 'Id' ? right.literal : right.property === 'Id' ? left.literal : undefined
    const order = [left, right].some(({ property }) => property?.endsWith('Version')) ? versionOrder : orderOf
    return {
      of: (version) => compare(order(left.of(version), right.of(version))),
      id: isEqual ? (id ?? (right.of === TRUE.of ? left.id : undefined)) : undefined,
      isLatestOnly: isEqual && right.of === TRUE.of && demandsLatest(left),
    }
  }

  #value(): Expression {
    const token = this.#tokens[this.#at++]
    if (token === undefined) throw invalid('ends where a value is needed')
    if (token === '(') {
      const inner = this.#either()
      this.#expect(')')
      return inner
    }
    if (token.startsWith("'")) {
      const literal = unquoted(token)
      return { of: () => literal, literal }
    }
    if (/^[-\d]/.test(token)) return { of: () => Number(token) }
    if (token === 'true') return TRUE
    if (token === 'false') return { of: () => false }
    if (token === 'null') return { of: () => undefined }
    return this.#tokens[this.#at] === '(' ? this.#call(token) : propertyNamed(token)
  }

  #call(name: string): Expression {
    const run = Object.hasOwn(FUNCTIONS, name.toLowerCase()) ? FUNCTIONS[name.toLowerCase()] : undefined
    if (!run) throw invalid(`uses the function ${name}, which is not offered here`)
    this.#expect('(')
    const first = this.#either()
    const second = this.#take(',') ? this.#either() : undefined
    this.#expect(')')
    const of = (version: FeedVersion) => run(lower(first.of(version)), lower(second?.of(version)))
    const [whole, part] = run === FUNCTIONS.substringof ? [second, first] : [first, second]
    const word = whole?.property === 'Id' ? part?.literal : undefined
    return { of, word, ...(second === undefined && first.property ? { property: first.property } : {}) }
  }

  #take(token: string): boolean {
    if (this.#tokens[this.#at] !== token) return false
    this.#at++
    return true
  }

  #expect(token: string): void {
    if (!this.#take(token)) throw invalid(`needs a ${token} before ${this.#tokens[this.#at] ?? 'its end'}`)
  }
}

const TRUE: Expression = { of: () => true }

function propertyNamed(name: string): Expression {
  const property = PROPERTIES.get(name)
  if (!property) throw invalid(`names ${name}, which no package has`)
  return { of: (version) => property.of(version), property: name }
}

function versionOrder(a: PropertyValue, b: PropertyValue): number {
  return compareVersions(String(a), String(b)) ?? orderOf(a, b)
}

/** A missing value is equal to null only, and comes first. */
function orderOf(a: PropertyValue, b: PropertyValue): number {
  if (a === undefined || b === undefined) return Number(a !== undefined) - Number(b !== undefined)
  if (typeof a === 'number' && typeof b === 'number') return a - b
  const [one, other] = [lower(a), lower(b)]
  return one < other ? -1 : one > other ? 1 : 0
}

function lower(value: PropertyValue): string {
  return String(value ?? '').toLowerCase()
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The $filter ${how}`, { code: 'invalid_filter' })
}
