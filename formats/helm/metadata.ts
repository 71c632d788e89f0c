/**
 * The metadata of a chart, as Helm reads it from Chart.yaml and writes it as JSON: into the config of a chart's manifest, and into
 * index.yaml. Fields that Helm does not know are left out. Texts stay as they were written, also where YAML would see a number.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'
import { isYamlObject, parseYaml, type YamlObject, type YamlValue } from '../text/yaml.js'
import { isVersion } from './version.js'

type Json = string | boolean | Json[] | { [key: string]: Json }

export interface ChartMetadata {
  name: string
  version: string
  apiVersion: string
  description?: string
  home?: string
  sources?: string[]
  maintainers?: { name?: string; email?: string }[]
  appVersion?: string
  annotations?: Record<string, string>
  dependencies?: { name: string; version?: string; repository: string; alias?: string }[]
}

type Read = (value: YamlValue, field: string) => Json
type Fields = readonly (readonly [string, Read])[]

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,249}$/
const FLAGS = new Map([
  ...['true', 'True', 'TRUE', 'yes', 'Yes', 'YES', 'on', 'On', 'ON'].map((text) => [text, true] as const),
  ...['false', 'False', 'FALSE', 'no', 'No', 'NO', 'off', 'Off', 'OFF'].map((text) => [text, false] as const),
])

const text: Read = (value, field) => printable(verbatim(value, field))
const texts: Read = (value, field) => list(value, field).map((each) => text(each, field))

const MAINTAINER: Fields = [
  ['name', text],
  ['email', text],
  ['url', text],
]
const DEPENDENCY: Fields = [
  ['name', text],
  ['version', text],
  ['repository', text],
  ['condition', text],
  ['tags', texts],
  ['enabled', flag],
  ['import-values', (value, field) => list(value, field).map(json)],
  ['alias', verbatim],
]
/** In the order in which Helm writes them, so that both write the same bytes. */
const CHART: Fields = [
  ['name', text],
  ['home', text],
  ['sources', texts],
  ['version', verbatim],
  ['description', text],
  ['keywords', texts],
  ['maintainers', (value, field) => list(value, field).map((each) => record(each, field, MAINTAINER))],
  ['icon', text],
  ['apiVersion', verbatim],
  ['condition', text],
  ['tags', text],
  ['appVersion', text],
  ['deprecated', flag],
  ['annotations', annotations],
  ['kubeVersion', text],
  ['dependencies', (value, field) => list(value, field).map((each) => record(each, field, DEPENDENCY))],
  ['type', verbatim],
]

/** `requirements`: the file in which charts of the first API version list their dependencies. Throws `invalid`. */
export function parseChartYaml(source: string | Uint8Array, requirements?: Uint8Array): ChartMetadata {
  const chart = parseYaml(source, 'Chart.yaml')
  if (!isYamlObject(chart)) throw invalid('has no fields')
  const more = requirements && parseYaml(requirements, 'requirements.yaml')
  const given = isYamlObject(more) && more.dependencies ? { ...chart, dependencies: more.dependencies } : chart
  const metadata = metadataOf({ ...given, apiVersion: given.apiVersion || 'v1' })
  const names = (metadata.dependencies ?? []).map(({ name, alias = name }) => alias)
  if (new Set(names).size < names.length) throw invalid('has two dependencies with one name; give one of them an alias')
  return metadata
}

/** For entries of an index, too: some registries leave out the aliases of dependencies there. Throws `invalid`. */
export function metadataOf(chart: YamlObject, names = NAME): ChartMetadata {
  // The fields of the result were checked one by one.
  const metadata = record(chart, 'the document', CHART) as unknown as Partial<ChartMetadata> & { type?: string }
  const { name, version, type = 'application' } = metadata
  if (name === undefined) throw invalid('has no name')
  if (version === undefined) throw invalid('has no version')
  if (!names.test(name))
    throw invalid(
      `has the name ${quoted(name)}; a name has letters, digits, "-", "_" and ".", and begins with one of the first two`,
    )
  if (!isVersion(version)) throw invalid(`has the version ${quoted(version)}, which is not a semantic version`)
  if (!['application', 'library'].includes(type)) throw invalid('has a type other than application and library')
  return metadata as ChartMetadata
}

/** JSON as the standard library of Go writes it. */
export function goJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

function record(value: YamlValue, field: string, fields: Fields): { [key: string]: Json } {
  if (!isYamlObject(value)) throw invalid(`has no fields in ${field}`)
  const found: { [key: string]: Json } = {}
  for (const [name, read] of fields) {
    const given = value[name]
    const parsed = given === undefined || given === null ? '' : read(given, name)
    if (!isEmpty(parsed) || (fields === DEPENDENCY && ALWAYS.has(name))) found[name] = parsed
  }
  return found
}

/** The fields of a dependency that Helm writes even when they are empty. */
const ALWAYS = new Set(['name', 'repository'])

function isEmpty(value: Json): boolean {
  return value === '' || value === false || (typeof value === 'object' && Object.keys(value).length === 0)
}

function verbatim(value: YamlValue, field: string): string {
  if (typeof value === 'object' && value !== null) throw invalid(`has a ${field} that is no text`)
  return value ?? ''
}

function list(value: YamlValue, field: string): YamlValue[] {
  if (!Array.isArray(value)) throw invalid(`has ${field} that are no list`)
  return value
}

function flag(value: YamlValue, field: string): boolean {
  const found = typeof value === 'string' ? FLAGS.get(value) : undefined
  if (found === undefined) throw invalid(`has a ${field} that is neither true nor false`)
  return found
}

function annotations(value: YamlValue, field: string): Json {
  if (!isYamlObject(value)) throw invalid(`has ${field} without names`)
  const entries = Object.entries(value).map(([key, each]): [string, string] => [key, verbatim(each, field)])
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)))
}

function json(value: YamlValue): Json {
  if (Array.isArray(value)) return value.map(json)
  return isYamlObject(value)
    ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, json(each)]))
    : (value ?? '')
}

/** Helm replaces white space by spaces, and leaves out what cannot be printed. */
function printable(value: string): string {
  return value.replace(/\p{White_Space}/gu, ' ').replace(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, '')
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `Chart.yaml ${how}`, { code: 'invalid_chart' })
}
