/** `cairn downgrade`: takes a stopped primary back to the moment before its last upgrade. */
import { join } from 'node:path'
import { Command } from 'commander'
import type { DowngradePlan } from '../../primary/backups/downgrade/downgrade.js'
import { parseRecoveryKey } from '../../protocol/contract/recovery/key.js'
import { claim, claimUnlessRunning } from '../claim.js'
import { packageRoot } from '../root.js'
import { print, type Terminal, table } from '../terminal.js'
import { settingsOf, withBackups } from './backup-place.js'
import { readTextFile } from './input-file.js'
import { addSettings } from './options.js'

interface Flags {
  recoveryKeyFile?: string
  dryRun?: boolean
  json?: boolean
}

export function downgradeCommand(terminal: Terminal): Command {
  const command = new Command('downgrade')
    .description('take the stopped primary back to the moment before its last upgrade, for the earlier version')
    .option('--recovery-key-file <file>', 'recovery key of the registry, so that nodes follow')
    .option('--dry-run', 'only list what was published since; the primary may run')
    .option('--json', 'print JSON')
  return addSettings(command, 'primary', ['data']).action((flags: Flags) => run(flags, terminal))
}

async function run(flags: Flags, terminal: Terminal): Promise<void> {
  const { downgrade } = await import('../../primary/backups/downgrade/downgrade.js')
  const { DECLARED } = await import('../../primary/features.js')
  const { shareKeys } = await import('../../primary/standby/shared-keys.js')
  const { settings } = await settingsOf(undefined, flags, terminal)
  const { several, data } = settings
  const { recoveryKeyFile: file, dryRun = false } = flags
  const recovery = file === undefined ? undefined : parseRecoveryKey(await readTextFile(file, terminal))
  const claimed = await (dryRun ? claimUnlessRunning(settings) : claim(settings.data, 'primary'))
  try {
    const plan = await downgrade(settings, {
      declared: DECLARED,
      migrations: join(packageRoot(), 'migrations'),
      recovery,
      isDryRun: dryRun,
      shareKeys: several && ((pool) => shareKeys({ pool, dir: join(data, 'keys'), secret: several.secret })),
      // A later restore must not begin the same epoch again.
      onEpoch: async (begun) => settings.backups && withBackups(settings, (vault) => vault.addEpoch(begun)),
      now: () => new Date().toISOString(),
    })
    print(terminal, flags, plan, () => planText(plan, dryRun))
  } finally {
    await claimed?.release()
  }
}

function planText({ at, changes, published, nodes }: DowngradePlan, isDryRun: boolean): string {
  const rows = published.map((one) => [one.repository, one.package, one.version])
  const [is, are] = isDryRun ? ['would be', 'would be'] : ['is', 'are']
  return [
    ...(rows.length > 0 ? [table(['REPOSITORY', 'PUBLISHED SINCE', 'VERSION'], rows), ''] : []),
    `The primary ${is} as it was at ${at}; ${changes} later changes ${are} taken back.`,
    'Passwords, rights and tokens go back, too: revoke again what was revoked since.',
    'So do rules and advisories: block and import again what was blocked and imported since.',
    ...(nodes === 'rejoin'
      ? [
          'The registry had no recovery key, so nodes must be joined again, and other primaries need empty data folders.',
        ]
      : []),
    ...(isDryRun ? [] : ['Start the earlier version now.']),
  ].join('\n')
}
