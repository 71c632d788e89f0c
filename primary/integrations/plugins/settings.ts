/** The settings that a plugin declares, and the values that an administrator gives them. Secrets are kept apart from the other values. */
import { z } from 'zod'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export const SETTING_TYPES = ['text', 'number', 'boolean', 'list', 'url', 'secret'] as const
export type PluginSettingType = (typeof SETTING_TYPES)[number]

export type DeclaredSettings = Readonly<
  Record<string, { type: PluginSettingType; optional: boolean; default?: unknown }>
>

export interface PluginValues {
  settings: Readonly<Record<string, unknown>>
  secrets: Readonly<Record<string, string>>
}

const TYPES: Readonly<
  Record<PluginSettingType, { shape: z.ZodType; takes: string; fromText?: (text: string) => unknown }>
> = {
  text: { shape: z.string().max(8192), takes: 'a text of at most 8192 characters' },
  number: { shape: z.number(), takes: 'a number', fromText: (text) => (text.trim() === '' ? text : Number(text)) },
  boolean: {
    shape: z.boolean(),
    takes: 'true or false',
    fromText: (text) => (text === 'true' ? true : text === 'false' ? false : text),
  },
  list: {
    shape: z.array(z.string().max(500)).max(2000),
    takes: 'a list of at most 2000 texts',
    fromText: (text) => text.split(text.includes('\n') ? '\n' : ',').flatMap((item) => item.trim() || []),
  },
  url: { shape: z.string().max(2048).refine(isPlainUrl), takes: 'an http or https address without a password' },
  // A shorter secret could not be distinguished from other text in a log.
  secret: { shape: z.string().min(6).max(8192), takes: 'a text of 6 to 8192 characters' },
}

export function isValueOf(type: PluginSettingType, value: unknown): boolean {
  return TYPES[type].shape.safeParse(value).success
}

/**
 * Applies changes, which may be written as text; null removes a value. Earlier values that the plugin no longer declares with their type are
 * dropped. Throws `invalid`.
 */
export function changedValues(
  declared: DeclaredSettings,
  before: PluginValues,
  changes: Readonly<Record<string, unknown>>,
): PluginValues {
  const unknown = Object.keys(changes).find((name) => !Object.hasOwn(declared, name))
  if (unknown !== undefined) {
    const known = Object.keys(declared).join(', ') || 'none'
    throw new RegistryError('invalid', `The plugin has no setting ${unknown.slice(0, 100)}. Its settings: ${known}`)
  }
  const settings: Record<string, unknown> = {}
  const secrets: Record<string, string> = {}
  for (const [name, { type }] of Object.entries(declared)) {
    const given = changes[name]
    const { fromText, takes } = TYPES[type]
    const kept = (type === 'secret' ? before.secrets : before.settings)[name]
    const value = given === undefined ? kept : typeof given === 'string' && fromText ? fromText(given) : given
    if (!isValueOf(type, value)) {
      if (given === undefined || given === null) continue
      throw new RegistryError('invalid', `The setting ${name} must be ${takes}`)
    }
    if (type === 'secret') secrets[name] = String(value)
    else settings[name] = value
  }
  return { settings, secrets }
}

/** The values that a plugin sees, without its secrets. */
export function withDefaults(declared: DeclaredSettings, { settings }: PluginValues): Record<string, unknown> {
  return Object.fromEntries(Object.entries(declared).map(([name, one]) => [name, settings[name] ?? one.default]))
}

/** The names of the settings that need a value and have none. */
export function missingSettings(declared: DeclaredSettings, { settings, secrets }: PluginValues): string[] {
  return Object.entries(declared)
    .filter(([name, one]) => !one.optional && (settings[name] ?? secrets[name] ?? one.default) === undefined)
    .map(([name]) => name)
}

export function isPlainUrl(text: string): boolean {
  const url = URL.canParse(text) ? new URL(text) : undefined
  return url !== undefined && /^https?:$/.test(url.protocol) && url.username === '' && url.password === ''
}
