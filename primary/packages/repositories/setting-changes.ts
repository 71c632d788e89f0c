/** Changes to the settings that a format offers for its repositories. */

import type { FormatSettings } from '../../../protocol/contract/records/repositories.js'
import type { Format, FormatSetting } from '../../../protocol/format/format.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

/** null removes a setting. */
export type SettingChanges = Readonly<Record<string, string | number | null>>

/** The settings after the changes. Throws `invalid` for a setting or a value that the format does not offer. */
export function changedSettings(
  offered: NonNullable<Format['settings']>,
  before: FormatSettings,
  changes: SettingChanges,
): FormatSettings {
  const settings = new Map(Object.entries(before))
  for (const [name, value] of Object.entries(changes)) {
    const setting = Object.hasOwn(offered, name) ? offered[name] : undefined
    if (!setting)
      throw invalid(`There is no setting ${JSON.stringify(name)}; there are ${listed(Object.keys(offered))}`)
    if (value === null) {
      settings.delete(name)
      continue
    }
    const problem = fits(setting, value) ? setting.problem?.(String(value)) : `must be ${allowed(setting)}`
    if (problem !== undefined) throw invalid(`${name} ${problem}`)
    settings.set(name, value)
  }
  return Object.fromEntries(settings)
}

function fits({ values }: FormatSetting, value: string | number): boolean {
  if (values instanceof RegExp) return typeof value === 'string' && values.test(value)
  if (!('from' in values)) return values.some((one) => one === value)
  return typeof value === 'number' && Number.isInteger(value) && value >= values.from && value <= values.to
}

function allowed({ values }: FormatSetting): string {
  if (values instanceof RegExp) return `a text that matches ${values.source}`
  return 'from' in values ? `a whole number from ${values.from} to ${values.to}` : `one of ${values.join(', ')}`
}

function listed(names: string[]): string {
  return names.length === 0 ? 'none for this format' : names.join(', ')
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'setting_invalid' })
}
