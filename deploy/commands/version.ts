/** `cairn version`: says exactly which program this is. `--version` prints the number alone. */
import { Command } from 'commander'
import type { Terminal } from '../terminal.js'
import { programCommit, programVersion } from '../version.js'

export function versionCommand(terminal: Terminal): Command {
  return new Command('version')
    .description('print the version of this program, its commit, and the Node that runs it')
    .option('--json', 'print JSON')
    .action((flags: { json?: boolean }) => {
      const [version, commit] = [programVersion(), programCommit() ?? null]
      const [node, platform] = [process.versions.node, `${process.platform}-${process.arch}`]
      const sentence = `cairn ${version}, commit ${commit ?? 'unknown'}, Node ${node} on ${platform}`
      terminal.out.write(`${flags.json ? JSON.stringify({ version, commit, node, platform }) : sentence}\n`)
    })
}
