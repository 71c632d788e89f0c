/**
 * Resolves the value of each setting: from the command line, else the environment, else the configuration file, else the default. An
 * unknown name is an error, since a misspelt setting would silently have no effect. Only `readConfigFile` has side effects.
 */

import { readFile } from 'node:fs/promises'
import { dirname, resolve as resolvePath } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { describeJsonError } from '../../protocol/runtime/json-error.js'
import { nearest } from '../../protocol/runtime/nearest.js'
import { decodeSavedText } from '../../protocol/runtime/saved-text.js'
import { usageError } from '../exit-code.js'
import { FILE_VARIABLES } from './secret-files.js'
import {
  KEYS,
  optionOf,
  type ProgramPart,
  SETTINGS,
  type SettingDefinition,
  type SettingKey,
  type SettingValues,
  variableOf,
} from './table.js'

export interface SettingSources {
  /** Options of the command line by setting, as typed. */
  options: Readonly<Record<string, string | undefined>>
  environment: Readonly<Record<string, string | undefined>>
  file: ConfigFile | undefined
  /** Working directory. */
  folder: string
}

export interface ConfigFile {
  path: string
  values: Readonly<Record<string, string>>
}

export interface SettingOrigin {
  /** The value as it was given. undefined: the setting is unset. */
  text: string | undefined
  /** 'command line', 'environment', 'default', the file's path, or another program's variable. */
  source: string
  /** Another program's variable that would apply, if its value were usable. */
  ignored?: string
}

export interface ResolvedSettings {
  values: SettingValues
  origins: Record<SettingKey, SettingOrigin>
}

const MAX_FILE_BYTES = 1024 * 1024
const DEFAULT_FILE = 'cairn.config.json'
/** Variables that an orchestrator sets for a service named "cairn", and those of `cairn run`, tests and benches. */
const FOREIGN_VARIABLE = /^CAIRN_(CONFIG$|IMAGES$|TEST_|BENCH_|(\w+_)?SERVICE_(HOST|PORT)|(\w+_)?PORT_\d+_(TCP|UDP))/
const LINKED_PORT = /^(tcp|udp):\/\//

/**
 * Throws `invalid` with a sentence that names the setting, its source and what it takes. Commands that only talk to a registry ignore
 * the settings of servers, and what may be one in the file.
 */
export function resolveSettings(part: ProgramPart, sources: SettingSources): ResolvedSettings {
  refuseUnknown(part, sources)
  const values: Partial<Record<SettingKey, unknown>> = {}
  const origins: Partial<Record<SettingKey, SettingOrigin>> = {}
  for (const key of KEYS) {
    const origin = originOf(key, part, sources)
    origins[key] = origin
    if (isNeeded(key, part)) values[key] = parsedValue(key, origin, sources)
  }
  return { values: values as SettingValues, origins: origins as Record<SettingKey, SettingOrigin> }
}

/** Reads the file that CAIRN_CONFIG names, else ./cairn.config.json if there is one. Throws `invalid` for a file that cannot be used. */
export async function readConfigFile(
  environment: SettingSources['environment'],
  folder: string,
): Promise<ConfigFile | undefined> {
  const named = environment.CAIRN_CONFIG
  const path = resolvePath(folder, named || DEFAULT_FILE)
  const bytes = await readFile(path).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT' && !named) return undefined
    throw new RegistryError(
      'invalid',
      `The configuration file ${path} cannot be read (${cause.code ?? 'unknown reason'})`,
      { cause },
    )
  })
  if (bytes === undefined) return undefined
  return { path, values: parseConfigFile(decodeSavedText(bytes, `The configuration file ${path}`), path) }
}

export function parseConfigFile(text: string, path: string): Record<string, string> {
  if (Buffer.byteLength(text) > MAX_FILE_BYTES)
    throw new RegistryError('invalid', `The configuration file ${path} is too large`)
  const parsed = parseJson(text, path)
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw new RegistryError('invalid', `The configuration file ${path} must hold one JSON object`)
  return Object.fromEntries(Object.entries(parsed).map(([key, value]) => [key, textOf(value, key, path)]))
}

function parseJson(text: string, path: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    const sentence = `The configuration file ${path} is not valid JSON (${describeJsonError(text)})`
    throw new RegistryError('invalid', sentence, { cause })
  }
}

function textOf(value: unknown, key: string, path: string): string {
  if (typeof value === 'string') return value
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  if (Array.isArray(value) && value.every((entry) => typeof entry === 'string')) return value.join(',')
  throw new RegistryError('invalid', `"${key}" in ${path} must be a string, a number, true, false or a list of strings`)
}

function originOf(
  key: SettingKey,
  part: ProgramPart,
  { options, environment, file, folder }: SettingSources,
): SettingOrigin {
  const setting: SettingDefinition<unknown> = SETTINGS[key]
  const option = options[key]
  if (option !== undefined) return { text: option, source: 'command line' }
  const variable = environment[variableOf(key)]
  // A Kubernetes service named "cairn" sets CAIRN_PORT=tcp://10.0.0.1:8080 in every container.
  if (variable !== undefined && variable !== '' && !(key === 'port' && LINKED_PORT.test(variable)))
    return { text: variable, source: 'environment' }
  const stored = file?.values[key]
  if (stored !== undefined) return { text: stored, source: file?.path ?? '' }
  const also = setting.also.find((name) => environment[name] && setting.kind.parse(environment[name], { folder }))
  if (also !== undefined) return { text: environment[also], source: also }
  const text = setting.fallback[part] ?? Object.values(setting.fallback)[0]
  const ignored = setting.also.find((name) => environment[name])
  return { text, source: 'default', ...(ignored && { ignored }) }
}

function parsedValue(key: SettingKey, { text, source }: SettingOrigin, sources: SettingSources): unknown {
  if (text === undefined) return undefined
  const { kind, secret }: SettingDefinition<unknown> = SETTINGS[key]
  const inFile = sources.file !== undefined && source === sources.file.path
  const value = kind.parse(text, { folder: inFile ? dirname(source) : sources.folder })
  if (value !== undefined) return value
  const where =
    source === 'command line' ? optionOf(key) : source === 'environment' ? variableOf(key) : `"${key}" in ${source}`
  throw new RegistryError('invalid', `${where} must be ${kind.takes}${secret ? '' : `, not "${text}"`}`, {
    code: 'usage',
  })
}

function isNeeded(key: SettingKey, part: ProgramPart): boolean {
  const { parts }: SettingDefinition<unknown> = SETTINGS[key]
  return part !== 'client' || parts.includes(part)
}

function refuseUnknown(part: ProgramPart, { environment, file }: SettingSources): void {
  const variables = [...KEYS.map(variableOf), ...FILE_VARIABLES]
  // compose.yaml reads this variable, so it is set in the shell in which its operator runs commands.
  if (part === 'client') variables.push('CAIRN_DATABASE_PASSWORD')
  for (const name of Object.keys(environment))
    if (name.startsWith('CAIRN_') && !variables.includes(name) && !FOREIGN_VARIABLE.test(name))
      refuse(name, 'environment', nearest(name, [...variables, 'CAIRN_CONFIG']))
  for (const name of Object.keys(file?.values ?? {})) {
    if (KEYS.some((key) => key === name)) continue
    // The file has its own names, and people write those of the environment and of the command line.
    const same = KEYS.find((key) => [variableOf(key), optionOf(key)].includes(name))
    const meant = same ?? KEYS.find((key) => key === nearest(name, KEYS))
    if (part === 'client' && !(meant && isNeeded(meant, part))) continue
    refuse(`"${name}"`, file?.path ?? '', meant, same && `in this file it is called "${same}"`)
  }
}

function refuse(name: string, source: string, meant: string | undefined, known?: string): never {
  const hint = known ?? (meant ? `did you mean ${meant}?` : '`cairn config` lists all settings')
  throw usageError(`There is no setting ${name} (${source}); ${hint}`)
}
