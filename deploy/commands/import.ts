/** `cairn import`: moves another registry or a folder in. The primary does the work; these commands ask for it and watch it. */
import { Command } from 'commander'
import { type ClientFlags, connect, type Terminal } from '../terminal.js'
import type { ImportConversation, ImportFlags } from '../transfer/import.js'
import { importSecrets } from './import-secrets.js'
import { importVerify } from './import-verify.js'
import { byteSize, clientCommand, repeatable, wholeNumber } from './options.js'

export function importCommand(terminal: Terminal, ended: (code: number) => void): Command {
  // Loaded only here, so that other commands start quickly.
  const talk = async (flags: ClientFlags): Promise<ImportConversation> => {
    const { ImportConversation } = await import('../transfer/import.js')
    return new ImportConversation(await connect(flags, terminal), terminal, flags)
  }
  const named = (name: string, summary: string) => clientCommand(name, summary).argument('<name>', 'the import')
  const commands = [
    waiting(withCredentials(clientCommand('plan', 'read a source and write the plan; nothing else is written')))
      .argument('<source>', "its URL, or a path below the primary's CAIRN_IMPORT_FOLDER")
      .option('--name <name>', 'name of the import (default: its host or folder)')
      .option('--kind <kind>', 'kind of the source, such as nexus (default: the source is asked)')
      .option('--option <name=value>', 'what the source cannot tell; repeatable', repeatable)
      .option('--requests <number>', 'requests to the source at once (default: 8)', wholeNumber(1, 64))
      .option('--rate <size>', 'bytes from the source in a second, such as 20MiB', byteSize)
      .option('-o, --out <file>', 'where the plan goes (default: NAME.yaml, unless that exists)')
      .option('--yes', 'apply the plan at once')
      .action(async (source: string, flags: ImportFlags) => (await talk(flags)).plan(source)),
    waiting(withCredentials(clientCommand('apply', 'make the repositories of a plan and copy; can be repeated')))
      .argument('<file>', 'the plan')
      .option('--secrets <file>', 'JSON object with passwords or tokens of upstreams, by repository (default: ask)')
      .action(async (file: string, flags: ImportFlags) => (await talk(flags)).apply(file)),
    waiting(named('round', 'copy what has changed at the source, deletions and moved tags included'))
      .option('--quick', 'ask only for what is new, if the source can tell')
      .option('--last', 'the source is read-only now: fail if anything differs that was not accepted')
      .option('--force-deletions', 'follow deletions even if a repository, or most of its files, are gone')
      .action(async (name: string, flags: ImportFlags) => {
        const { quick, last, forceDeletions } = flags
        await (await talk(flags)).round(name, { quick, last, force_deletions: forceDeletions })
      }),
    waiting(named('retry', 'try files again that did not come'))
      .argument('[repository]', 'its name at the source (default: all)')
      .argument('[path]', 'one file (default: all)')
      .action(async (name: string, repository: string | undefined, path: string | undefined, flags: ImportFlags) =>
        (await talk(flags)).round(name, { retry: { repository, path } }),
      ),
    clientCommand('status', 'list imports, or show one')
      .argument('[name]', 'the import')
      .option('--watch', 'show its progress until it has ended')
      .action(async (name: string | undefined, flags: ImportFlags) => (await talk(flags)).status(name)),
    named('report', 'list what differs from the source or was marked, with reasons').action(
      async (name: string, flags: ImportFlags) => (await talk(flags)).report(name),
    ),
    named('accept', 'accept differences from the source, so that the last round can succeed')
      .argument(
        '<differences...>',
        'REPOSITORY or REPOSITORY/path, as the report names them; a folder covers its files',
      )
      .option('--undo', 'no longer accept them')
      .action(async (name: string, names: string[], flags: ImportFlags) => (await talk(flags)).accept(name, names)),
    importVerify(terminal, ended),
    named('since', 'list what was published here since the import began, for the way back').action(
      async (name: string, flags: ImportFlags) => (await talk(flags)).since(name),
    ),
    importSecrets(terminal),
    named('stop', 'stop copying; the next round goes on there').action(async (name: string, flags: ImportFlags) =>
      (await talk(flags)).stop(name),
    ),
    named('forget', "forget the plan, the journal and the source's credentials; packages stay").action(
      async (name: string, flags: ImportFlags) => (await talk(flags)).forget(name),
    ),
  ]
  const group = new Command('import').description('move another registry or a folder in: `cairn import URL` begins')
  for (const command of commands) group.addCommand(command, { isDefault: command.name() === 'plan' })
  return group
}

function withCredentials(command: Command): Command {
  return command
    .option('--user <name>', 'account at the source; its password is asked for, or read from standard input')
    .option('--token', 'the same with a bearer token')
}

function waiting(command: Command): Command {
  return command.option('--no-wait', 'return once the copying has begun')
}
