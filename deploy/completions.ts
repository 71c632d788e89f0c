/**
 * What the shell offers at a Tab (commands/completion.ts): commands, options, their fixed choices, formats and repositories. Only the last
 * are asked from the registry. If it does not answer at once, nothing is offered and nothing is said.
 */
import type { Argument, Command, Option } from 'commander'
import { deadline } from '../protocol/runtime/deadline.js'
import { Client, listOf } from './client.js'
import { wordsOf } from './command-pages.js'
import { EXIT } from './exit-code.js'
import { registryAsItIs, type Terminal } from './terminal.js'

type Completion = readonly [word: string, about?: string]

const DEADLINE_MS = 1500
/** The shell pastes a completion into the command line, so it must have no character that means something there. */
const PLAIN_WORD = /^[\w@./=+-]+$/
/** Arguments and options that name a repository in every command. */
const REPOSITORY_NAMES = /^(repository|repositories|--repository|--publish-to|--publish)$/
/** The commands in which these words name a repository, too. */
const REPOSITORY_COMMANDS: Readonly<Record<string, RegExp>> = {
  key: /^(repo (?!create)|quarantine|signatures|retention|upstream|explain)/,
  target: /^(put|get|list|remove)$/,
  '--member': /^repo create/,
  '--add': /^repo members/,
  '--remove': /^repo members/,
}

/** Prints the completions of the last of `words`, one on each line, with a tab before the description. */
export async function printCompletions(cairn: Command, words: readonly string[], terminal: Terminal): Promise<number> {
  const typed = words.at(-1)?.trim() ?? ''
  const found = await completionsOf(cairn, words.slice(0, -1), typed, terminal)
  for (const [word, about] of found)
    if (word.startsWith(typed) && PLAIN_WORD.test(word)) terminal.out.write(about ? `${word}\t${about}\n` : `${word}\n`)
  return EXIT.ok
}

async function completionsOf(
  cairn: Command,
  before: readonly string[],
  typed: string,
  terminal: Terminal,
): Promise<Completion[]> {
  const isHelp = before[0] === 'help'
  const { command, operands, option, url } = placeAfter(cairn, before.slice(isHelp ? 1 : 0))
  const values = async (taker: Option | Argument | undefined, start = ''): Promise<Completion[]> => {
    const known = taker
      ? await valuesOf(taker, command, () => repositories(typed.slice(start.length), url, terminal))
      : []
    return known.map((value) => [start + value])
  }
  if (option) return await values(option)
  const [start, flag] = /^(--[^=]+)=/.exec(typed) ?? []
  if (flag) return await values(optionOf(command, flag), start)
  if (typed.startsWith('-')) {
    const shown = command.options.filter(({ hidden }) => !hidden)
    return [...shown.map(({ long = '', description }): Completion => [long, description]), ['--help', 'show help']]
  }
  if (command.commands.length > 0 && operands === 0) {
    const names = command.commands.map((one): Completion => [one.name(), one.description()])
    return command.parent || isHelp ? names : [...names, ['help', 'explain a command']]
  }
  const last = command.registeredArguments.at(-1)
  return isHelp ? [] : await values(command.registeredArguments[operands] ?? (last?.variadic ? last : undefined))
}

interface PlaceInLine {
  command: Command
  /** How many of its arguments were typed. */
  operands: number
  /** The option whose value comes next. */
  option?: Option | undefined
  url?: string | undefined
}

function placeAfter(cairn: Command, words: readonly string[]): PlaceInLine {
  const place: PlaceInLine = { command: cairn, operands: 0 }
  for (const word of words.flatMap((one) => /^(--[^=]+)=(.*)/s.exec(one)?.slice(1) ?? one)) {
    const { command, option } = place
    const below = command.commands.find((one) => one.name() === word || one.aliases().includes(word))
    place.option = undefined
    if (option?.long === '--url') place.url = word.replace(/^['"]|['"]$/g, '')
    if (option) continue
    if (/^-./.test(word)) place.option = optionOf(command, word)
    else if (below && place.operands === 0) place.command = below
    else place.operands++
  }
  return place
}

/** Only an option that must have a value is returned. */
function optionOf(command: Command, flag: string): Option | undefined {
  return command.options.find(({ long, short, required }) => required && (long === flag || short === flag))
}

async function valuesOf(
  taker: Option | Argument,
  command: Command,
  repositoryKeys: () => Promise<string[]>,
): Promise<readonly string[]> {
  if (taker.argChoices) return taker.argChoices
  const name = 'flags' in taker ? `--${taker.name()}` : taker.name()
  if (name === '--format') return (await import('../formats/index.js')).formats.map((format) => format.name)
  if (!REPOSITORY_NAMES.test(name) && !REPOSITORY_COMMANDS[name]?.test(wordsOf(command).join(' '))) return []
  return (await repositoryKeys()).map((key) => (name === 'target' ? `${key}/` : key))
}

/** The deadline includes the keychain, which may wait for a password. */
async function repositories(start: string, url: string | undefined, terminal: Terminal): Promise<string[]> {
  const signal = deadline(DEADLINE_MS)
  const late = new Promise<string[]>((resolve) => signal.addEventListener('abort', () => resolve([])))
  const ask = async () => {
    const client = new Client({ ...(await registryAsItIs(url === undefined ? {} : { url }, terminal)), signal })
    const { items } = await client.call('GET /repositories', { query: { name: start || undefined, limit: 1000 } })
    return listOf(items).map(({ key }) => String(key))
  }
  return await Promise.race([ask().catch(() => []), late])
}
