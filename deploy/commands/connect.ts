/** The options of `cairn connect`. Its work is done in deploy/connect/, which is loaded only when the command runs. */
import { type Command, Option } from 'commander'
import { cacheKey } from '../build-cache/key.js'
import type { ConnectFlags } from '../connect/flags.js'
import { oneLoginAtATime } from '../login/one-at-a-time.js'
import { isRunner, type Terminal } from '../terminal.js'
import { withLoginOptions } from './account.js'
import { clientCommand, repeatable } from './options.js'

const LOGIN = ['username', 'passwordStdin', 'oidcTokenFile', 'browser', 'admin', 'publish']
const CHOICES = ['repository', 'cache', 'node', 'auto', ...LOGIN]

export function connectCommand(terminal: Terminal, ended: (code: number) => void): Command {
  const command = clientCommand('connect', "point this machine's package clients at the nearest node")
    .option(
      '--repository <key>',
      'repository for the clients of its format; repeatable; default: a virtual one',
      repeatable,
    )
    .option('--client <program>', 'client to set up or check; repeatable; default: all that are installed', repeatable)
    .option(
      '--cache <key>',
      'also point Gradle, Bazel, ccache, sccache, Turborepo, Nx and Go at this build cache',
      cacheKey,
    )
    .option('--no-cache', 'stop that')
    .option('--node <name>', 'use this node instead of the nearest one')
    .option('--allow-http', 'accept a node without https although the registry has it')
    .option('--dry-run', 'only show what would change')
    .option('--yes', 'change the files without asking')
    .option('--auto', 'let the system run --refresh every five minutes')
    .option('--no-auto', 'stop that')
    .addOption(
      new Option(
        '--refresh',
        'if necessary, renew the tokens and move to an address that answers; asks nothing',
      ).conflicts([...['check', 'undo', 'url', 'client', 'anonymous'], ...CHOICES]),
    )
    .addOption(
      new Option('--check', 'ask each client which node it uses in this folder').conflicts([
        'undo',
        'dryRun',
        ...CHOICES,
      ]),
    )
    .addOption(new Option('--undo', 'restore the settings of all clients').conflicts(['client', ...CHOICES]))
    .addOption(new Option('--anonymous', 'do not log in, and use the given address').conflicts(LOGIN))
  return withLoginOptions(command).action(async (flags: ConnectFlags & { check?: true; undo?: true }) => {
    if (flags.check) return ended(await (await import('../connect/check.js')).check(flags, terminal))
    const { connectMachine, undo } = await import('../connect/connect.js')
    const interactive = terminal.interactive && !isRunner(terminal) && !flags.refresh
    const work = () => (flags.undo ? undo : connectMachine)(flags, { ...terminal, interactive })
    ended(await oneLoginAtATime(flags, terminal, work))
  })
}
