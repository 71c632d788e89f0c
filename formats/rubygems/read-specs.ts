/** Reads what a gem server has in Ruby's own format: its lists of gems, and the specification of each. */
import type { GemNeeds, Requirement } from './gemspec.js'
import { type GemId, isName } from './name.js'
import { unmarshal, unreadable } from './unmarshal.js'

const [MOST_DEPENDENCIES, MOST_CONDITIONS] = [1000, 50]
const OPERATOR = /^(?:!?=|[<>]=?|~>)$/
const VERSION = /^\d[\w.-]{0,99}$/

/** `[[name, Gem::Version, platform], …]`. Throws `upstream`. */
export function readSpecs(text: Buffer): GemId[] {
  return listOf(unmarshal(text)).map((entry) => {
    const [name, dumped, written] = listOf(entry)
    const [version] = listOf(dumped)
    const parts = written instanceof Map ? ['@cpu', '@os', '@version'].map((field) => written.get(field)) : [written]
    const platform = parts.filter((part) => typeof part === 'string').join('-')
    if (typeof name !== 'string' || typeof version !== 'string' || platform === '') throw unreadable()
    return { name, version, platform }
  })
}

/** The values of a specification are in the order of Gem::Specification#_dump (ruby-spec.ts). Throws `upstream`. */
export function readNeeds(text: Buffer): GemNeeds {
  const dumped = unmarshal(text)
  if (!Buffer.isBuffer(dumped)) throw unreadable()
  const values = listOf(unmarshal(dumped))
  const dependencies = listOf(values[9], MOST_DEPENDENCIES).map((fields) => {
    const name = fields instanceof Map ? fields.get('@name') : undefined
    if (!(fields instanceof Map) || typeof name !== 'string' || !isName(name)) throw unreadable()
    const requirement = requirementIn(fields.get('@requirement') ?? fields.get('@version_requirements'))
    return { name, isRuntime: fields.get('@type') !== 'development', requirement }
  })
  return { dependencies, requiredRuby: requirementIn(values[6]), requiredRubygems: requirementIn(values[7]) }
}

function requirementIn(dumped: unknown): Requirement {
  if (dumped === undefined) return [['>=', '0']]
  return listOf(listOf(dumped)[0], MOST_CONDITIONS).map((condition) => {
    const [written, dumpedVersion] = listOf(condition)
    // An old parser of YAML turned "=" into an object.
    const operator = written instanceof Map ? '=' : written
    const [version] = listOf(dumpedVersion)
    if (typeof operator !== 'string' || typeof version !== 'string') throw unreadable()
    if (!OPERATOR.test(operator) || !VERSION.test(version)) throw unreadable()
    return [operator, version]
  })
}

function listOf(value: unknown, most = Number.POSITIVE_INFINITY): unknown[] {
  if (!Array.isArray(value) || value.length > most) throw unreadable()
  return value
}
