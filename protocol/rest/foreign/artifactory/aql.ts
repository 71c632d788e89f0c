/**
 * Parses the part of Artifactory's query language that `jf` writes:
 *
 *     items.find({"path":{"$ne":"."},"$or":[…],"$or":[…]}).include("name",…).sort({"$desc":["created"]}).offset(1).limit(2)
 *
 * The criteria are not JSON, since a key may occur several times. The criteria of an object are joined by the operator around it, so
 * `"$or":[{A,B}]` means A or B. That is how `jf` writes exclusions.
 */
import { RegistryError } from '../../../runtime/errors.js'
import { jsonIn } from '../../../runtime/reading/json-in.js'
import { notOffered, OWN_SEARCH } from '../call.js'
import { LONGEST_PATTERN } from '../wildcards.js'

const COMPARED = ['repo', 'path', 'name', 'type', 'actual_md5', 'actual_sha1', 'sha256'] as const
export const BUILD_NAME = 'artifact.module.build.name'
export const BUILD_NUMBER = 'artifact.module.build.number'
const ITEM_FIELDS = [...COMPARED, 'size', 'created', 'modified', 'updated', 'depth'] as const
export type ItemField = (typeof ITEM_FIELDS)[number]

export interface AqlComparison {
  /** A field, or `@` and the name of a property. */
  field: string
  value: string
  isPattern: boolean
  isNegated: boolean
}

/** The files of a build, which take the place of its name and number (build-criteria.ts). */
export interface BuildFiles {
  /** The SHA-256 by path. */
  digests: ReadonlyMap<string, readonly string[]>
  /** The keys of the repositories that have any of them. */
  holders: ReadonlySet<string>
}

export type AqlCriterion = AqlComparison | BuildFiles | { join: '$and' | '$or'; of: AqlCriterion[] }

export interface AqlQuery {
  criterion: AqlCriterion
  fields: readonly ItemField[]
  hasProperties: boolean
  sortBy: ItemField[]
  isDescending: boolean
  offset: number
  /** Infinity if there is none. */
  limit: number
}

const MOST_DEPTH = 16
const MOST_CRITERIA = 2000

/** Throws `invalid`. */
export function parseAql(text: string): AqlQuery {
  const reader = new AqlReader(text)
  const domain = reader.word()
  if (domain !== 'items') throw general(`the domain "${domain}"`)
  reader.expect('.', 'find', '(')
  const criterion: AqlCriterion = { join: '$and', of: reader.isAt(')') ? [] : reader.criteria(0) }
  reader.expect(')')
  const query: AqlQuery = {
    criterion,
    fields: ITEM_FIELDS,
    hasProperties: false,
    sortBy: [],
    isDescending: false,
    offset: 0,
    limit: Number.POSITIVE_INFINITY,
  }
  while (!reader.isAtEnd) Object.assign(query, readClause(reader))
  return query
}

function readClause(reader: AqlReader): Partial<AqlQuery> {
  reader.expect('.')
  const clause = reader.word()
  reader.expect('(')
  if (clause === 'include') {
    const names = reader.listUpTo(')', () => reader.string())
    const fields = names.filter((name) => !/^property(?:\.(?:\*|key|value))?$/.test(name))
    const named = fieldsNamed(fields.filter((name) => name !== '*'))
    return {
      fields: named.length === 0 || fields.includes('*') ? ITEM_FIELDS : named,
      hasProperties: fields.length < names.length,
    }
  }
  if (clause === 'sort') {
    reader.expect('{')
    const direction = reader.string()
    if (direction !== '$asc' && direction !== '$desc') throw general(`the order "${direction}"`)
    reader.expect(':', '[')
    const sortBy = fieldsNamed(reader.listUpTo(']', () => reader.string()))
    reader.expect('}', ')')
    return { sortBy, isDescending: direction === '$desc' }
  }
  if (clause !== 'limit' && clause !== 'offset') throw general(`.${clause}()`)
  const count = reader.number()
  reader.expect(')')
  return { [clause]: count }
}

function fieldsNamed(names: string[]): ItemField[] {
  return [...new Set(names)].map((name) => {
    const field = ITEM_FIELDS.find((one) => one === name)
    if (!field) throw general(`the field "${name}"`)
    return field
  })
}

function general(what: string): RegistryError {
  return notOffered(`general AQL, such as ${what}`, OWN_SEARCH)
}

class AqlReader {
  readonly #text: string
  #at = 0
  #criteria = 0

  constructor(text: string) {
    this.#text = text.trim()
  }

  get isAtEnd(): boolean {
    return this.#at === this.#text.length
  }

  criteria(depth: number): AqlCriterion[] {
    this.expect('{')
    return this.listUpTo('}', (): AqlCriterion => {
      if (depth > MOST_DEPTH || ++this.#criteria > MOST_CRITERIA)
        throw new RegistryError('invalid', `A query has at most ${MOST_CRITERIA} criteria on ${MOST_DEPTH} levels`)
      const key = this.string()
      this.expect(':')
      if (key !== '$and' && key !== '$or') return this.#comparison(key)
      this.expect('[')
      return { join: key, of: this.listUpTo(']', () => this.criteria(depth + 1)).flat() }
    })
  }

  listUpTo<T>(end: string, read: () => T): T[] {
    const items: T[] = []
    while (!this.isAt(end)) {
      if (items.length > 0) this.expect(',')
      items.push(read())
    }
    this.expect(end)
    return items
  }

  isAt(token: string): boolean {
    while (/\s/.test(this.#text.charAt(this.#at))) this.#at++
    return this.#text.startsWith(token, this.#at)
  }

  expect(...tokens: string[]): void {
    for (const token of tokens) {
      if (!this.isAt(token)) throw this.#malformed(`"${token}"`)
      this.#at += token.length
    }
  }

  word(): string {
    return this.#take(/^[a-z_]+/i, 'a word')
  }

  number(): number {
    return Number(this.#take(/^\d{1,15}/, 'a whole number'))
  }

  string(): string {
    const value = jsonIn(this.#take(/^"(?:[^"\\]|\\.)*"/, 'a text in quotes'))
    if (typeof value !== 'string' || value.length > LONGEST_PATTERN || /[\0\p{Cs}]/u.test(value))
      throw this.#malformed(`a valid text of up to ${LONGEST_PATTERN} characters`)
    return value
  }

  #comparison(field: string, isNested = false): AqlComparison {
    if (field.startsWith('dependency.module.build.'))
      throw notOffered(
        "searches for a build's dependencies",
        'Leave out --include-deps, and list them with "cairn build show"',
      )
    if (!field.startsWith('@') && ![...COMPARED, BUILD_NAME, BUILD_NUMBER].includes(field))
      throw general(`the criterion "${field}"`)
    if (!this.isAt('{')) return { field, value: this.string(), isPattern: false, isNegated: false }
    this.expect('{')
    const operator = this.string()
    if (!(isNested ? ['$match'] : ['$eq', '$ne', '$match', '$nmatch']).includes(operator))
      throw general(`the operator "${operator}"`)
    this.expect(':')
    // An excluded property with a wildcard is written as {"$ne":{"$match":…}}.
    const { value, isPattern } =
      operator === '$ne' ? this.#comparison(field, true) : { value: this.string(), isPattern: operator !== '$eq' }
    this.expect('}')
    return { field, value, isPattern, isNegated: operator.startsWith('$n') }
  }

  #take(pattern: RegExp, what: string): string {
    const ahead = this.#text.slice(this.#at).trimStart()
    const [token] = pattern.exec(ahead) ?? []
    if (token === undefined) throw this.#malformed(what)
    this.expect(token)
    return token
  }

  #malformed(expected: string): RegistryError {
    return new RegistryError(
      'invalid',
      `The query cannot be read: ${expected} is expected at character ${this.#at + 1}`,
    )
  }
}
