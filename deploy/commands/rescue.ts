/** `cairn rescue`: rebuilds a lost primary from the data that nodes keep. */
import { Command } from 'commander'
import { type RescueReport, reportPath } from '../../primary/backups/rescue/report.js'
import { parseRecoveryKey } from '../../protocol/contract/recovery/key.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { claim } from '../claim.js'
import { primarySettings } from '../config/parts.js'
import { EXIT } from '../exit-code.js'
import { loadFormats } from '../format-modules/setting.js'
import { packageRoot } from '../root.js'
import { print, settingsFor, size, type Terminal, table } from '../terminal.js'
import { programVersion } from '../version.js'
import { readTextFile } from './input-file.js'
import { addSettings, repeatable, typedSettings, wholeNumber } from './options.js'

interface Flags {
  recoveryKeyFile: string
  node: string[]
  wait: number
  restored?: boolean
  json?: boolean
}

const SHOWN = 50

/** `ended`: called with an exit code if something is lost. */
export function rescueCommand(terminal: Terminal, ended: (code: number) => void): Command {
  const command = new Command('rescue')
    .description(
      'rebuild a lost primary from the data of nodes, in an empty folder and database, or update one that was restored from a backup',
    )
    .requiredOption('--recovery-key-file <file>', 'recovery key from `cairn recovery create`')
    .requiredOption('--node <url>', 'URL of a reachable node, as for clients; repeatable', repeatable)
    .option('--restored', 'the primary was restored from a backup that is older than the data of the nodes')
    .option('--wait <seconds>', 'how long to wait for nodes to reconnect', wholeNumber(0, 86_400), 60)
    .option('--json', 'print JSON')
  return addSettings(command, 'primary', ['data']).action(async (flags: Flags) => {
    const recovery = parseRecoveryKey(await readTextFile(flags.recoveryKeyFile, terminal))
    const nodes = flags.node.map(originOf)
    const { values } = await settingsFor('primary', typedSettings({ ...flags }), terminal)
    await loadFormats(values)
    const settings = primarySettings(values)
    const claimed = await claim(settings.data, 'primary')
    try {
      const { runRescue } = await import('../../primary/rescue.js')
      const program = { root: packageRoot(), version: programVersion(), logTo: terminal.err as NodeJS.WritableStream }
      const onProgress = (sentence: string) => terminal.watched && terminal.err.write(`${sentence}\n`)
      const report = await runRescue(settings, program, {
        recovery,
        nodes,
        restored: flags.restored === true,
        waitMs: flags.wait * 1000,
        onProgress,
      })
      print(terminal, flags, report, () => reportText(report, reportPath(settings.data), flags.restored === true))
      if (lost(report).length > 0 || report.hidden > 0 || report.lost.length > 0) ended(EXIT.missing)
    } finally {
      await claimed.release()
    }
  })
}

function originOf(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url.origin
  throw new RegistryError('invalid', `--node takes the URL of a node, such as http://10.1.0.5:8081, not ${text}`, {
    code: 'usage',
  })
}

function lost({ blobs }: RescueReport) {
  return blobs.missing.filter(({ upstream }) => !upstream)
}

function reportText(report: RescueReport, file: string, isRestored: boolean): string {
  const { epoch, changes, hidden, parcels, unopened, nodes, returned, blobs, unknown } = report
  const again = blobs.missing.length - lost(report).length
  const rows = lost(report).slice(0, SHOWN)
  return [
    table(
      ['NODE', 'NAME', 'CHANGES', ''],
      nodes.map(({ url, name, changes: has, error }) => [url, name, has, error ?? '']),
    ),
    `Epoch ${epoch} begins with ${changes} changes; ${parcels} sealed parcels were opened; ${returned} nodes came back.`,
    ...(hidden > 0 ? [`Of ${hidden} changes no node that was asked may see the contents; they are lost here.`] : []),
    ...(report.lost.length > 0
      ? [
          table(
            ['LOST CHANGE', 'TIME', 'BY', 'REPOSITORY', 'WHAT'],
            report.lost
              .slice(0, SHOWN)
              .map((one) => [one.number, one.at, one.by, one.repository ?? '', `${one.kind} ${one.name}`]),
          ),
        ]
      : []),
    ...(unopened.length > 0 ? [`Sealed to an older recovery key, and lost here: ${unopened.join(', ')}.`] : []),
    ...(unknown.length > 0 ? [`Not taken over, since a later version made them: ${unknown.join(', ')}.`] : []),
    `${blobs.blobs} blobs are recorded, ${blobs.fetched} came from nodes, ${lost(report).length} nobody has.`,
    ...(again > 0 ? [`${again} more are fetched from upstreams when they are asked for.`] : []),
    ...(rows.length > 0
      ? [
          table(
            ['NOBODY HAS', 'SIZE', 'DIGEST'],
            rows.map(({ at, size: bytes, digest }) => [
              at.map(({ repository, path }) => (repository === '' ? path : `${repository}/${path}`)).join(', '),
              size(bytes),
              digest,
            ]),
          ),
        ]
      : []),
    isRestored
      ? 'Nodes do not keep the following, which is therefore as in the backup:'
      : 'Nodes do not keep the following, which is therefore lost:',
    ...report.notRescued.map((words) => `  - ${words}`),
    `All of it is in ${file}. Start the primary as before: what is missing is asked of each node that comes back.`,
  ].join('\n')
}
