/** The specification of a gem: what the indexes, Ruby's specification files and people need to know of it. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject } from '../text/json.js'
import { ANY_PLATFORM, checkFileName, checkName, type GemId } from './name.js'
import { checkVersion, isVersion } from './version.js'

/** Conditions that a version must all meet. */
export type Requirement = [operator: string, version: string][]

export interface GemDependency {
  name: string
  /** Needed to use the gem, and not only to develop it. */
  isRuntime: boolean
  requirement: Requirement
}

export interface GemSpec extends GemId {
  /** YYYY-MM-DD */
  date: string | undefined
  summary: string
  description: string
  authors: string[]
  email: string | string[]
  homepage: string
  licenses: string[]
  metadata: [key: string, value: string][]
  dependencies: GemDependency[]
  requiredRuby: Requirement
  requiredRubygems: Requirement
  /** The version of RubyGems that built the gem. */
  rubygems: string
}

/** What a client must know of a version in order to choose it. */
export type GemNeeds = Pick<GemSpec, 'dependencies' | 'requiredRuby' | 'requiredRubygems'>

const MAX_TEXT = 64 * 1024
const MAX_LIST = 5000
const OPERATOR = /^(?:=|!=|>=?|<=?|~>)$/
const PLATFORM = /^[A-Za-z][\w.-]{0,60}$/

/** `yaml`: the parsed specification. Throws `invalid`. */
export function readSpec(yaml: unknown): GemSpec {
  if (!isObject(yaml)) throw invalid('is not a specification')
  const name = textOf(yaml, 'name')
  const version = versionIn(yaml.version)
  checkName(name)
  checkVersion(version)
  const spec: GemSpec = {
    name,
    version,
    platform: platformOf(yaml.platform),
    date: /^\d{4}-\d\d-\d\d/.exec(textOf(yaml, 'date'))?.[0],
    summary: textOf(yaml, 'summary'),
    description: textOf(yaml, 'description'),
    authors: textsOf(yaml, 'authors'),
    email: Array.isArray(yaml.email) ? textsOf(yaml, 'email') : textOf(yaml, 'email'),
    homepage: textOf(yaml, 'homepage'),
    licenses: textsOf(yaml, 'licenses'),
    metadata: metadataOf(yaml.metadata),
    dependencies: listOf(yaml, 'dependencies').map(readDependency),
    requiredRuby: readRequirement(yaml.required_ruby_version, 'required_ruby_version'),
    requiredRubygems: readRequirement(yaml.required_rubygems_version, 'required_rubygems_version'),
    rubygems: textOf(yaml, 'rubygems_version'),
  }
  checkFileName(spec)
  return spec
}

/** '>= 1.2', '< 3' */
export function conditionsOf(requirement: Requirement): string[] {
  return requirement.map((condition) => condition.join(' '))
}

function readDependency(sent: unknown): GemDependency {
  if (!isObject(sent)) throw invalid('has a dependency that is none')
  const name = textOf(sent, 'name')
  checkName(name)
  // Gems of early versions of RubyGems have other names for the same field.
  const requirement = sent.requirement ?? sent.version_requirements ?? sent.version_requirement
  return {
    name,
    isRuntime: textOf(sent, 'type').replace(/^:/, '') !== 'development',
    requirement: readRequirement(requirement, `the dependency on ${name}`),
  }
}

function readRequirement(sent: unknown, where: string): Requirement {
  if (sent === undefined || sent === '') return [['>=', '0']]
  const conditions = isObject(sent) ? listOf(sent, 'requirements') : []
  const requirement = conditions.map((condition): [string, string] => {
    const [operator, version] = Array.isArray(condition) ? (condition as unknown[]) : []
    const wanted = versionIn(version)
    if (typeof operator !== 'string' || !OPERATOR.test(operator) || !isVersion(wanted))
      throw invalid(`has a condition that cannot be read, for ${where}`)
    return [operator, wanted]
  })
  return requirement.length === 0 ? [['>=', '0']] : requirement
}

function versionIn(sent: unknown): string {
  return isObject(sent) ? textOf(sent, 'version') : ''
}

function platformOf(sent: unknown): string {
  // Early versions of RubyGems wrote the parts of a platform one by one.
  const parts = isObject(sent) ? [sent.cpu, sent.os, sent.version] : [sent]
  const platform = parts.filter((part) => typeof part === 'string' && part !== '').join('-') || ANY_PLATFORM
  if (!PLATFORM.test(platform)) throw invalid('names a platform that cannot be read')
  return platform
}

function metadataOf(sent: unknown): [string, string][] {
  if (sent === undefined || sent === '') return []
  const entries = isObject(sent) ? Object.entries(sent) : []
  if (!isObject(sent) || entries.length > MAX_LIST) throw invalid('has metadata that cannot be read')
  return entries.map(([key]) => [key, textOf(sent, key)])
}

/** Absent fields and empty ones both give ''. */
function textOf(object: JsonObject, field: string): string {
  const value = object[field] ?? ''
  if (typeof value !== 'string' || value.length > MAX_TEXT || value.includes('\0'))
    throw invalid(`has a field "${field.slice(0, 100)}" that is no text, or too long`)
  return value
}

function listOf(object: JsonObject, field: string): unknown[] {
  const value = object[field] === undefined || object[field] === '' ? [] : object[field]
  if (!Array.isArray(value) || value.length > MAX_LIST)
    throw invalid(`has a field "${field}" that is no list, or too long`)
  return value
}

function textsOf(object: JsonObject, field: string): string[] {
  return listOf(object, field).map((one) => {
    if (typeof one !== 'string' || one.length > MAX_TEXT || one.includes('\0'))
      throw invalid(`has something else than texts in "${field}"`)
    return one
  })
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The specification in the gem ${how}`, { code: 'invalid_gem' })
}
