/** Options that several commands share, and options for settings. */
import { Command, InvalidArgumentError, Option } from 'commander'
import { bytesIn } from '../../protocol/runtime/amount.js'
import { bytes } from '../config/kinds.js'
import { KEYS, optionOf, type ProgramPart, SETTINGS, type SettingDefinition, variableOf } from '../config/table.js'
import { INHERITED } from '../help.js'

/** A command that talks to a registry. */
export function clientCommand(name: string, summary: string): Command {
  return new Command(name)
    .description(summary)
    .option('--json', 'print JSON')
    .option('--url <url>', 'registry (CAIRN_URL)')
}

/**
 * Adds an option for every setting of a part. Secrets are left out, since everybody on the machine can see a command line.
 * `shown`: the only settings that the help shows without `--all`.
 */
export function addSettings(
  command: Command,
  part: ProgramPart,
  shown: readonly (typeof KEYS)[number][] = KEYS,
): Command {
  for (const key of KEYS) {
    const setting: SettingDefinition<unknown> = SETTINGS[key]
    if (!setting.parts.includes(part) || (setting.secret && key !== 'join')) continue
    const about = `${setting.help} (${variableOf(key)}; ${defaultOf(setting, part)})`
    const option = new Option(`${optionOf(key)} <${placeholder(key)}>`, about)
    command.addOption(shown.includes(key) ? option : option.helpGroup(INHERITED))
  }
  return command
}

/** The settings among a command's options, as typed. */
export function typedSettings(options: Readonly<Record<string, unknown>>): Record<string, string> {
  return Object.fromEntries(KEYS.flatMap((key) => (typeof options[key] === 'string' ? [[key, options[key]]] : [])))
}

export function wholeNumber(least: number, most: number): (text: string) => number {
  return (text) => {
    const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN
    if (value >= least && value <= most) return value
    throw new InvalidArgumentError(`It must be a whole number from ${least} to ${most}.`)
  }
}

/** Parses a size such as `10GiB` into bytes. */
export function byteSize(text: string): number {
  const value = bytesIn(text)
  if (value === undefined) throw new InvalidArgumentError(`It must be ${bytes.takes}.`)
  return value
}

/** Collects the values of an option that can be repeated. */
export function repeatable(text: string, before: string[] | undefined): string[] {
  return [...(before ?? []), text]
}

function placeholder(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

function defaultOf(setting: SettingDefinition<unknown>, part: ProgramPart): string {
  const fallback = setting.fallback[part]
  return `default: ${fallback === undefined ? setting.unset : fallback === '' ? 'none' : fallback}`
}
