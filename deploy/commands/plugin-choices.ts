/** The options by which an administrator configures a plugin. `install`, `update`, `enable` and `configure` all take them. */
import { type Command, Option } from 'commander'
import { usageError } from '../exit-code.js'
import type { RequestBodyOf } from '../routes.js'
import { ask, readLine, type Terminal } from '../terminal.js'
import { repeatable, wholeNumber } from './options.js'

export interface ChoiceFlags {
  set?: string[]
  secret?: string[]
  unset?: string[]
  repository?: string[]
  deadline?: number
  whenBroken?: string
  onlyReport?: boolean
  enforce?: boolean
}

export function withChoices(command: Command): Command {
  const whenBroken = new Option('--when-broken <verdict>', 'for a validator that fails or is late; at first: refuse')
  return command
    .option('--set <name=value>', 'a setting; lists are separated by commas; can be repeated', repeatable)
    .option('--secret <name>', 'a secret setting; asks for its value, or reads it; can be repeated', repeatable)
    .option('--unset <name>', 'remove the value of a setting; can be repeated', repeatable)
    .option(
      '--repository <key>',
      'only this repository, or a pattern with "*"; can be repeated; at first: all',
      repeatable,
    )
    .option('--deadline <ms>', 'milliseconds that a validator has; at first: 2000', wholeNumber(10, 60_000))
    .addOption(whenBroken.choices(['refuse', 'hold', 'pass']))
    .option('--only-report', 'a validator refuses nothing, and logs what it would have decided')
    .addOption(new Option('--enforce', 'a validator that only reported decides from now on').conflicts('onlyReport'))
}

/** The fields for REST. `declared`: the settings that the plugin has. */
export async function choicesOf(
  { set = [], secret = [], unset = [], repository, deadline, whenBroken, onlyReport, enforce }: ChoiceFlags,
  declared: readonly { name: string; type: string }[],
  terminal: Terminal,
): Promise<RequestBodyOf<'PATCH /plugins/{name}'>> {
  const settings: Record<string, unknown> = {
    ...Object.fromEntries(unset.map((name) => [name, null])),
    ...assignments(set),
  }
  const isSecret = (name: string) => declared.some((one) => one.name === name && one.type === 'secret')
  const exposed = Object.keys(assignments(set)).find(isSecret)
  if (exposed) throw usageError(`Everybody on this machine can see a command line; use --secret ${exposed}`)
  if (secret.length > 1 && !terminal.interactive)
    throw usageError('Standard input gives one secret; set them one by one')
  for (const name of secret) {
    if (!isSecret(name)) throw usageError(`The plugin has no secret setting ${name}`)
    settings[name] = await (terminal.interactive ? ask(`${name}: `, terminal, true) : readLine(terminal))
  }
  return {
    settings,
    repositories: repository,
    deadline_ms: deadline,
    when_broken: whenBroken,
    only_reports: enforce ? false : onlyReport,
  }
}

/** Reads the values of `--set`. */
export function assignments(texts: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    texts.map((text) => {
      const at = text.indexOf('=')
      if (at < 1) throw usageError('--set takes name=value')
      return [text.slice(0, at), text.slice(at + 1)]
    }),
  )
}
