/** `cairn version`: says exactly which program this is. `--version` prints the number alone. */
import { Command } from 'commander'
import { IS_SMALL_CLIENT } from '../small-client/edition.js'
import { ownPin } from '../small-client/pin.js'
import type { Terminal } from '../terminal.js'
import { programCommit, programVersion } from '../version.js'

export function versionCommand(terminal: Terminal): Command {
  return new Command('version')
    .description('print the version of this program, its commit, and the Node that runs it')
    .option('--json', 'print JSON')
    .action((flags: { json?: boolean }) => {
      const [version, commit] = [programVersion(), programCommit() ?? null]
      const [node, platform] = [process.versions.node, `${process.platform}-${process.arch}`]
      const small = IS_SMALL_CLIENT ? { small_client: true, build: ownPin()?.build ?? null } : undefined
      const origin = small ? `small client, build ${small.build ?? 'unknown'}` : `commit ${commit ?? 'unknown'}`
      const sentence = `cairn ${version}, ${origin}, Node ${node} on ${platform}`
      terminal.out.write(`${flags.json ? JSON.stringify({ version, commit, node, platform, ...small }) : sentence}\n`)
    })
}
