/** `cairn doctor`: checks a primary or node, and says what to do. */
import { Command, Option } from 'commander'
import type { DoctorFlags } from '../doctor/run.js'
import type { Terminal } from '../terminal.js'
import { addSettings, clientCommand } from './options.js'

const HELP = `
Without --url or CAIRN_URL, it examines the primary or node on this machine, also one that does not start. For the services of the Debian
or RPM package, run it as root. Otherwise run it as the same user, with the same settings: it takes all options of \`cairn primary\` and
\`cairn node\`.

Exit codes: 0 nothing fails, 1 something fails, 4 not allowed to see all checks, 6 the primary or node does not run or answer.`

export function doctorCommand(terminal: Terminal, ended: (code: number) => void): Command {
  const command = clientCommand('doctor', 'check a primary or node, and say what to do about each problem')
    .addOption(
      new Option('--for <part>', 'part on this machine (default: as its data says)').choices(['primary', 'node']),
    )
    .option('--data <data>', 'its directory (CAIRN_DATA)')
    .option('--strict', 'end with 1 for warnings, too')
    .option('--bundle <file>', 'also write a support bundle without secrets, as JSON; - prints only the bundle')
    .addOption(new Option('--service <file>').hideHelp())
    .addHelpText('after', HELP)
  for (const part of ['primary', 'node'] as const)
    for (const option of addSettings(new Command(), part).options)
      if (!command.options.some(({ long }) => long === option.long)) command.addOption(option.hideHelp())
  return command.action(async (flags: DoctorFlags) => {
    const { runDoctor } = await import('../doctor/run.js')
    ended(await runDoctor(flags, terminal))
  })
}
