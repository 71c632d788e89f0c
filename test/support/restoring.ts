/** Restores the newest backup in place, as a process of its own: `restoring.js <settings as JSON> <folder with the backups in place/>`. */

import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { restoreFromVault } from '../../primary/backups/restore.js'
import { Vault } from '../../primary/backups/vault.js'
import { DECLARED } from '../../primary/features.js'
import { parseRecoveryKey } from '../../protocol/contract/recovery/key.js'
import { logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'

const [settings = '{}', dir = ''] = process.argv.slice(2)
const vault = await Vault.open(join(dir, 'place'), [])
await restoreFromVault(JSON.parse(settings) as PrimarySettings, {
  declared: DECLARED,
  vault,
  backup: await vault.choose(undefined),
  target: undefined,
  recovery: parseRecoveryKey(process.env.CAIRN_RECOVERY ?? ''),
  isInPlace: true,
  begin: async () => undefined,
  migrations: join(packageRoot(), 'migrations'),
  log: logger('primary', 'silent'),
  now: () => new Date().toISOString(),
  onProgress: () => undefined,
})
