/** `cairn config`: shows every setting with its value and the source of the value. The values of secrets are hidden. */
import { Command, Option } from 'commander'
import type { ResolvedSettings } from '../config/resolve.js'
import {
  KEYS,
  type ProgramPart,
  SETTINGS,
  type SettingDefinition,
  type SettingKey,
  variableOf,
} from '../config/table.js'
import { print, settingsFor, type Terminal, table } from '../terminal.js'

const MASK = '********'

export function configCommand(terminal: Terminal): Command {
  return new Command('config')
    .description('show all settings with values and sources (command line > environment > file > default)')
    .addOption(
      new Option('--for <part>', 'part of the program whose defaults are shown')
        .choices(['up', 'primary', 'worker', 'node', 'client'])
        .default('up'),
    )
    .option('--json', 'print JSON')
    .action(async (flags: { for: ProgramPart; json?: boolean }) => {
      const rows = configRows(await settingsFor(flags.for, {}, terminal))
      const people = (): string =>
        table(
          ['SETTING', 'IN THE FILE', 'VALUE', 'SOURCE', 'FOR', 'MEANING'],
          rows.map((row) => [
            row.name,
            row.key,
            row.value ?? `(${row.unset})`,
            row.source,
            row.parts.join(' '),
            row.help,
          ]),
        )
      print(terminal, flags, rows, people)
    })
}

export interface ConfigRow {
  name: string
  key: SettingKey
  /** The value as typed. null: the setting is unset. */
  value: string | null
  /** Describes what happens if the setting is unset. */
  unset: string
  source: string
  parts: readonly ProgramPart[]
  help: string
}

export function configRows({ origins }: ResolvedSettings): ConfigRow[] {
  return KEYS.map((key) => {
    const { secret, parts, help, unset }: SettingDefinition<unknown> = SETTINGS[key]
    const { text, source } = origins[key]
    const value = text === undefined ? null : secret ? MASK : text
    return { name: variableOf(key), key, value, unset, source, parts, help }
  })
}
