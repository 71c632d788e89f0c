/** Reads the tables, lists, strings and booleans of a TOML document. Other values are left out. */
import { type TomlValue as ParsedValue, parse, TomlError } from 'smol-toml'
import { RegistryError } from '../../protocol/runtime/errors.js'

export type TomlTable = Map<string, TomlValue>
export type TomlValue = string | boolean | TomlValue[] | TomlTable

const MAX_DEPTH = 100

/** Throws `invalid` with a message that begins with `what`. */
export function parseToml(source: string, what: string): TomlTable {
  const refuse = (how: string, cause?: unknown): never => {
    throw new RegistryError('invalid', `${what} is not TOML: ${how}`, { code: 'invalid_toml', cause })
  }
  /** Returns undefined for a number or a time. */
  const known = (value: ParsedValue, depth: number): TomlValue | undefined => {
    // The parser itself limits only lists and inline tables.
    if (depth > MAX_DEPTH) return refuse('values lie too deep')
    if (typeof value === 'string' || typeof value === 'boolean') return value
    if (Array.isArray(value)) return value.map((one) => known(one, depth + 1)).filter((one) => one !== undefined)
    return typeof value !== 'object' || value instanceof Date ? undefined : tableOf(value, depth)
  }
  const tableOf = (table: object, depth: number): TomlTable => {
    const found: TomlTable = new Map()
    for (const [key, each] of Object.entries(table)) {
      const value = known(each, depth + 1)
      if (value !== undefined) found.set(key, value)
    }
    return found
  }
  try {
    return tableOf(parse(source, { integersAsBigInt: 'asNeeded', maxDepth: MAX_DEPTH }), 0)
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    const [, how = ''] = /^Invalid TOML document: (.*)/.exec(error.message) ?? []
    const [, key] = /^[\s[]*([^\s=\]]+)/.exec(source.split('\n', error.line).at(-1) ?? '') ?? []
    return refuse(
      `in line ${error.line} ${how.startsWith('trying to redefine') ? `${key} is given twice` : how}`,
      error,
    )
  }
}

export function textAt(table: TomlTable, key: string): string | undefined {
  const value = table.get(key)
  return typeof value === 'string' ? value : undefined
}

/** Returns an empty table when there is none. */
export function tableAt(table: TomlTable, key: string): TomlTable {
  const value = table.get(key)
  return value instanceof Map ? value : new Map()
}

/** The tables in a list; other entries are skipped. */
export function tablesAt(table: TomlTable, key: string): TomlTable[] {
  const value = table.get(key)
  return Array.isArray(value) ? value.filter((entry) => entry instanceof Map) : []
}
