/** The small client is this program without the servers (build.mjs). This file tells the two apart, and says what the small one lacks. */
import type { Command } from 'commander'
import { wordsOf } from '../command-pages.js'
import { usageError } from '../exit-code.js'

/** Only the build of the small client defines this name. */
declare const SMALL_CLIENT: true | undefined

export const IS_SMALL_CLIENT: boolean = typeof SMALL_CLIENT !== 'undefined'

/** The subcommands of these work unless they are named, too. `backup restore` works with --repository, and meets a stub otherwise. */
const NEED_SERVERS = [
  ...['up', 'primary', 'worker', 'node', 'run', 'rescue', 'downgrade'],
  ...['backup create', 'backup list', 'backup verify', 'backup prune', 'plugin new', 'plugin test'],
]

/** The build also puts this in the place of the servers' functions. */
export function needFullProgram(what = 'This'): never {
  throw usageError(`${what} needs the full program of Cairn, and this is only its small client`)
}

/** If the command needs the servers, its help says so, and it refuses before it asks for anything that is missing. */
export function refuseIfForServers(command: Command): void {
  const name = wordsOf(command).join(' ')
  if (!NEED_SERVERS.includes(name)) return
  if (command.commands.length === 0) command.description(`${command.description()} (needs the full program)`)
  for (const option of command.options) option.makeOptionMandatory(false)
  for (const argument of command.registeredArguments) argument.argOptional()
  command.action(() => needFullProgram(`\`cairn ${name}\``))
}
