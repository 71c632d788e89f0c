/**
 * Reads a short YAML document from outside. Every scalar stays the text that was written, so that the version 1.10 keeps its zero. Duplicate
 * keys, aliases and tags are refused, because two readers could understand them differently.
 */
import { isAlias, isMap, isScalar, isSeq } from 'yaml'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { composeYaml } from './yaml-document.js'

export type YamlValue = string | null | YamlValue[] | YamlObject
export interface YamlObject {
  [key: string]: YamlValue
}

/** In characters. */
const MAX_TEXT = 512 * 1024

/** `what` names the document in the error. Throws `invalid`. */
export function parseYaml(source: string | Uint8Array, what: string): YamlValue {
  const broken = (how: string, cause?: unknown) =>
    new RegistryError('invalid', `${what} ${how}`, { cause, code: 'invalid_yaml' })
  try {
    const text = typeof source === 'string' ? source : UTF8.decode(source)
    if (text.length > MAX_TEXT) throw broken(`is too large: it has more than ${MAX_TEXT} characters`)
    return valueIn(composeYaml(text, { schema: 'failsafe' }, broken).contents, broken)
  } catch (error) {
    if (error instanceof RegistryError) throw error
    throw broken('is not valid YAML', error)
  }
}

export function isYamlObject(value: YamlValue | undefined): value is YamlObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function valueIn(node: unknown, broken: (how: string) => RegistryError): YamlValue {
  if (isAlias(node)) throw broken('has an alias (*), which is not allowed here')
  if (isSeq(node)) return node.items.map((item) => valueIn(item, broken))
  if (isMap(node)) {
    const entries = node.items.map(({ key, value }): [string, YamlValue] => [
      textOf(valueIn(key, broken)),
      valueIn(value, broken),
    ])
    if (new Set(entries.map(([key]) => key)).size < entries.length) throw broken('has a key twice')
    return Object.fromEntries(entries.filter(([key]) => key !== '__proto__'))
  }
  if (!isScalar(node)) return null
  const text = String(node.value ?? '')
  return node.type === 'PLAIN' && NULL.test(text) ? null : text
}

/** The ways to write that there is no value (YAML 1.2, section 10.3.2). */
const NULL = /^(?:|~|null|Null|NULL)$/

function textOf(key: YamlValue): string {
  if (typeof key === 'string') return key
  return key === null ? '' : JSON.stringify(key)
}

const UTF8 = new TextDecoder('utf-8', { fatal: true })
