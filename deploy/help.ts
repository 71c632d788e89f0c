/**
 * How the help is laid out. `cairn help` fits a screen of 24 lines and 80 columns: it explains the everyday commands, and names the others in
 * their groups. `--all` adds what is left out: every subcommand, and the settings that a command takes over from `cairn primary`.
 */
import { type Command, Help, type HelpConfiguration } from 'commander'
import { wordsOf } from './command-pages.js'
import { EXIT_HELP } from './exit-code.js'

/** The group of commands that comes first, with their summaries. */
export const EVERYDAY = 'Everyday'
/** The group of options that only `--all` shows. */
export const INHERITED = 'Settings:'

const USAGE = 'Usage: cairn COMMAND [OPTIONS]'
const WIDTH = 80
const plain = new Help()

/** Aliases are former names and synonyms, so the help never shows them. */
export function helpLayout(showsAll: boolean): HelpConfiguration {
  return {
    commandUsage: (command) => ['cairn', ...wordsOf(command), command.usage()].join(' '),
    subcommandTerm: (command) => plain.subcommandTerm(command).replace(/\|\S+| \[options\]/g, ''),
    visibleOptions: (command) =>
      plain.visibleOptions(command).filter((option) => showsAll || option.helpGroupHeading !== INHERITED),
    formatHelp: (command, helper) => {
      if (!command.parent) return showsAll ? allCommands(command) : overview(command)
      const text = plain.formatHelp(command, helper)
      if (showsAll || !command.options.some((option) => option.helpGroupHeading === INHERITED)) return text
      return `${text}\nIt also takes the primary's settings: \`cairn help ${wordsOf(command).join(' ')} --all\`.\n`
    },
  }
}

function overview(cairn: Command): string {
  const groups = groupsOf(cairn)
  const indent = Math.max(...[...groups.keys()].map((title) => title.length)) + 2
  const everyday = (groups.get(EVERYDAY) ?? []).map((one) => `  ${one.name().padEnd(indent - 2)}${one.description()}`)
  const others = [...groups]
    .filter(([title]) => title !== EVERYDAY)
    .map(([title, commands]) => {
      const names = plain.boxWrap(commands.map((one) => one.name()).join(' '), WIDTH - indent)
      return title.padEnd(indent) + names.replaceAll('\n', `\n${' '.repeat(indent)}`)
    })
  const more = '`cairn help COMMAND` explains a command, and `cairn help --all` lists them all.'
  return [USAGE, '', EVERYDAY, ...everyday, ...others, '', more].join('\n')
}

function allCommands(cairn: Command): string {
  const lines = (command: Command): string[] => [
    `  ${wordsOf(command).join(' ').padEnd(25)} ${command.description()}`,
    ...command.commands.flatMap(lines),
  ]
  const groups = [...groupsOf(cairn)].map(([title, commands]) => [title, ...commands.flatMap(lines)].join('\n'))
  const registry = 'The registry of a command is --url or CAIRN_URL. `cairn config` shows all settings.'
  return `${[USAGE, ...groups, `${registry}\n${EXIT_HELP}`].join('\n\n')}\n`
}

function groupsOf(cairn: Command): Map<string, Command[]> {
  return Map.groupBy(cairn.commands, (command) => command.helpGroup())
}
