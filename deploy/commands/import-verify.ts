/** `cairn import verify`: compares the old registry with Cairn before the switch. */
import type { Command } from 'commander'
import { OUTCOME_EXIT } from '../exit-code.js'
import type { Terminal } from '../terminal.js'
import type { VerifyFlags } from '../transfer/verify-import.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'

const HELP = `
The file of --users has a line NAME:PASSWORD or NAME token:TOKEN for each user.
Exit codes: 0 no difference, 8 something differs, 9 no difference was found, but not everything could be examined.`

export function importVerify(terminal: Terminal, ended: (code: number) => void): Command {
  return clientCommand('verify', 'ask the old registry and Cairn the same questions, and list the differences')
    .argument('<name>', 'the import')
    .option(
      '--user <name>',
      'also ask as this user; the password is asked for, or read from standard input; repeatable',
      repeatable,
    )
    .option('--users <file>', 'also ask as the users in this file')
    .option('--log <file...>', "also replay the reads in the old registry's access logs, plain or gzip")
    .option('--address <url>', 'the running old registry, if the import reads a folder')
    .option('--repository <name>', 'only this repository of the source; repeatable', repeatable)
    .option('--sample <number>', 'only this many files and packages of each repository', wholeNumber(1, 1e9))
    .option('--checksums', 'trust the checksums that the source lists, instead of downloading its files')
    .option('--no-publish', 'do not ask who may publish')
    .addHelpText('after', HELP)
    .action(async (name: string, flags: VerifyFlags) => {
      const { verifyImport } = await import('../transfer/verify-import.js')
      ended(OUTCOME_EXIT[await verifyImport(name, flags, terminal)])
    })
}
