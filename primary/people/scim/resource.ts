/** Reads resources from requests, with the names and types of the schema, and selects the attributes that clients ask for. */
import { invalid } from './error.js'
import type { ScimValues } from './evaluate.js'
import { truthOf } from './filter.js'
import { type Attribute, attributeOf, type ResourceType } from './schema.js'

const MAX_CHARACTERS = 4096
const MAX_ELEMENTS = 200
const MAX_ATTRIBUTES = 500
/** Characters that Postgres cannot store in text: NUL and unpaired surrogates. */
const UNKEPT = /[\0\p{Cs}]/u

/** Ignores unknown and read-only attributes, as RFC 7644, section 3.3 allows. Throws `invalidValue`. */
export function read(resource: ResourceType, sent: ScimValues): ScimValues {
  const { extension } = resource
  const found = readObject(resource.attributes, sent)
  const extended = extension && entryOf(sent, extension.schema)
  if (!extension || extended === undefined || extended === null) return found
  const values = readObject(extension.attributes, objectOf(extended, extension.name))
  return Object.keys(values).length > 0 ? { ...found, [extension.schema]: values } : found
}

/** Reads a value as the attribute's type; undefined if it is empty. Throws `invalidValue`. */
export function readValue(attribute: Attribute, sent: unknown): unknown {
  if (sent === null || sent === undefined) return undefined
  if (!attribute.multiValued) return readOne(attribute, sent)
  const listed: unknown[] = Array.isArray(sent) ? sent : [sent]
  if (listed.length > MAX_ELEMENTS)
    throw invalid('invalidValue', `${attribute.name} has more than ${MAX_ELEMENTS} elements`)
  const elements = listed.flatMap((one) => readOne(attribute, one) ?? [])
  return elements.length > 0 ? elements : undefined
}

/** Reads one element of a list, or a single value. */
export function readOne(attribute: Attribute, sent: unknown): unknown {
  const { name, type, sub } = attribute
  if (sent === null || sent === undefined) return undefined
  if (sub) {
    // Entra ID sends managers and roles as bare values.
    const values = typeof sent === 'string' && attributeOf(sub, 'value') ? { value: sent } : objectOf(sent, name)
    const object = readObject(sub, values)
    return Object.keys(object).length > 0 ? object : undefined
  }
  if (type === 'boolean') {
    const truth = truthOf(sent)
    if (truth === undefined) throw invalid('invalidValue', `${name} must be true or false`)
    return truth
  }
  return readText(name, sent)
}

export function readText(name: string, sent: unknown, maxCharacters = MAX_CHARACTERS): string {
  if (typeof sent !== 'string') throw invalid('invalidValue', `${name} must be a string`)
  if (sent.length > maxCharacters) throw invalid('invalidValue', `${name} is longer than ${maxCharacters} characters`)
  if (UNKEPT.test(sent)) throw invalid('invalidValue', `${name} contains an invalid character`)
  return sent
}

/** Finds a key regardless of case. If there are several spellings, the first one counts. */
export function entryOf(sent: ScimValues, name: string): unknown {
  const key = namesIn(sent).find((one) => one.toLowerCase() === name.toLowerCase())
  return key === undefined ? undefined : sent[key]
}

export function objectOf(value: unknown, name: string): ScimValues {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw invalid('invalidValue', `${name} must be an object`)
  return value as ScimValues
}

function readObject(attributes: readonly Attribute[], sent: ScimValues): ScimValues {
  const found: ScimValues = {}
  for (const name of namesIn(sent)) {
    const attribute = attributeOf(attributes, name)
    const known = attribute && !attribute.readOnly ? readValue(attribute, sent[name]) : undefined
    if (attribute && known !== undefined) found[attribute.name] = known
  }
  return found
}

/** Attribute names in lower case. Undefined selects everything that is returned by default. */
export interface Selection {
  attributes?: readonly string[] | undefined
  excluded?: readonly string[] | undefined
}

const ALWAYS = new Set(['schemas', 'id'])

export function wants({ attributes, excluded }: Selection, name: string): boolean {
  const wanted = name.toLowerCase()
  const named = (list: readonly string[]) => list.some((one) => one === wanted || one.startsWith(`${wanted}.`))
  return attributes ? named(attributes) : !excluded?.includes(wanted)
}

/** RFC 7644, section 3.9. `id` is always included. */
export function select(whole: ScimValues, selection: Selection, { schema, extension }: ResourceType): ScimValues {
  const plain = (list: readonly string[] | undefined) =>
    list?.map((name) => name.replace(`${schema.toLowerCase()}:`, ''))
  const chosen = { attributes: plain(selection.attributes), excluded: plain(selection.excluded) }
  const picked: ScimValues = {}
  for (const [name, value] of Object.entries(whole)) {
    const part = ALWAYS.has(name) ? value : chosenPart(name, value, chosen, name === extension?.schema ? ':' : '.')
    if (part !== undefined) picked[name] = part
  }
  return picked
}

function chosenPart(name: string, value: unknown, { attributes, excluded }: Selection, separator: string): unknown {
  const list = attributes ?? excluded
  if (!list) return value
  const wanted = name.toLowerCase()
  if (list.includes(wanted)) return attributes ? value : undefined
  const prefix = wanted + separator
  const subs = list.filter((one) => one.startsWith(prefix)).map((one) => one.slice(prefix.length).split('.')[0] ?? '')
  if (subs.length === 0) return attributes ? undefined : value
  const pick = (one: unknown) => picking(one, (sub) => subs.includes(sub.toLowerCase()) === (attributes !== undefined))
  return Array.isArray(value) ? value.map(pick) : pick(value)
}

function picking(value: unknown, keep: (sub: string) => boolean): unknown {
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).filter(([sub]) => keep(sub)))
}

/** Throws `invalidValue`. Each look-up goes through all names, because their case does not count. */
export function namesIn(sent: ScimValues): string[] {
  const names = Object.keys(sent)
  if (names.length > MAX_ATTRIBUTES)
    throw invalid('invalidValue', `An object has more than ${MAX_ATTRIBUTES} attributes`)
  return names
}
