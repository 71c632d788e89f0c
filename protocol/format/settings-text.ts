/** How a setting is spelled in each syntax of settings files. Reading and editing a user's files is left to deploy/connect. */
import type { SyntaxName } from './client-setup.js'
import type { ClientFile, SettingValue, ValueSetting } from './package-client.js'

interface Spelling {
  entry(name: string, value: SettingValue): string
  /** A section with its entries, and with its sections, which are spelled already. */
  section(name: string, entries: string[], sections: string[]): string
}

const inBrackets: Spelling['section'] = (name, entries, sections) => [`[${name}]`, ...entries, ...sections].join('\n')
const withoutHead: Spelling['section'] = (_name, entries, sections) => [...entries, ...sections].join('\n')

export const SPELLINGS: Record<SyntaxName, Spelling> = {
  ini: { entry: (name, value) => `${name}=${plainText(value)}`, section: inBrackets },
  'python-ini': { entry: (name, value) => `${name} = ${plainText(value)}`, section: inBrackets },
  toml: {
    entry: (name, value) => `${name} = ${flow(value, (field) => `${bare(field)} =`)}`,
    section: (selector, entries, sections) => {
      const [name, field] = selector.split(' ')
      if (field === undefined) return inBrackets(selector, entries, sections)
      return inBrackets(`[${name}]`, [field.replace('=', ' = '), ...entries], sections)
    },
  },
  words: { entry: (name, value) => `${bare(name)} ${JSON.stringify(value)}`, section: withoutHead },
  yaml: {
    entry: (name, value) => `${bare(name)}: ${flow(value, (field) => `${bare(field)}:`)}`,
    section: (name, ...parts) => `${bare(name)}: ${braces(parts.flat())}`,
  },
  json: {
    entry: (name, value) => `${JSON.stringify(name)}: ${flow(value, (field) => `${JSON.stringify(field)}:`)}`,
    section: (name, ...parts) => `${JSON.stringify(name)}: ${braces(parts.flat())}`,
  },
  xml: {
    entry: element,
    section: (name, entries, sections) => {
      const lines = entries.map((entry) => `\n  ${entry}`).join('')
      return `<${name}>${lines}${lines && '\n'}${sections.join('')}</${name}>`
    },
  },
  lines: { entry: (_name, value) => plainText(value), section: withoutHead },
  whole: { entry: (_name, value) => plainText(value), section: withoutHead },
}

export function keyOf({ key = [] }: ValueSetting): string[] {
  return [key].flat()
}

/** The text of a file that holds only these settings. A setting that several clients share stands once. */
export function fileText({ syntax = 'whole' }: ClientFile, settings: readonly ValueSetting[]): string {
  const { entry, section } = SPELLINGS[syntax]
  const contents = (within: readonly ValueSetting[], depth: number): [string[], string[]] => {
    const nameOf = (setting: ValueSetting): string => keyOf(setting)[depth] ?? ''
    const deeper = within.filter((setting) => keyOf(setting).length > depth + 1)
    const entries = within.filter((one) => !deeper.includes(one)).map((one) => entry(nameOf(one), one.value))
    const sections = [...new Set(deeper.map(nameOf))].map((name) => {
      const own = deeper.filter((one) => nameOf(one) === name)
      return section(name, ...contents(own, depth + 1))
    })
    return [[...new Set(entries)], sections]
  }
  const parts = contents(settings, 0).flat()
  return syntax === 'json' ? braces(parts) : parts.join('\n')
}

/** A value as variables and INI files have it. Spaces separate the items of a list. */
export function plainText(value: SettingValue): string {
  if (isList(value)) return value.map(plainText).join(' ')
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}

export function isList(value: SettingValue): value is readonly SettingValue[] {
  return Array.isArray(value)
}

/** A value on one line, as JSON, YAML and TOML write it. They differ only in the `label` of a field. */
function flow(value: SettingValue, label: (field: string) => string): string {
  if (typeof value !== 'object') return JSON.stringify(value)
  if (isList(value)) return `[${value.map((item) => flow(item, label)).join(',')}]`
  return braces(Object.entries(value).map(([field, inner]) => `${label(field)} ${flow(inner, label)}`))
}

function braces(fields: readonly string[]): string {
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`
}

function bare(name: string): string {
  return /^[A-Za-z][\w-]*$/.test(name) ? name : JSON.stringify(name)
}

/** The field that selects the element becomes its first child. */
function element(selector: string, value: SettingValue): string {
  const [name, field, selected = ''] = selector.split(/[ =]/)
  const content =
    typeof value === 'object'
      ? Object.entries(value).map(([child, inner]) => element(child, inner))
      : [String(value).replaceAll('&', '&amp;').replaceAll('<', '&lt;')]
  return `<${name}>${field === undefined ? '' : element(field, selected)}${content.join('')}</${name}>`
}
