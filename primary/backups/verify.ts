/** Reads a backup without restoring it. Everybody can find damage; with the recovery key, the contents are opened and compared, too. */

import type { RecoveryKey } from '../../protocol/contract/recovery/key.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import { openBackup } from './contents/sealed-backup.js'
import { withVaultLock } from './place/lock.js'
import { ahead } from './streams.js'
import type { Vault, VaultBackup } from './vault.js'

export interface VerifyOptions {
  recovery?: RecoveryKey | undefined
  signal?: AbortSignal | undefined
  onProgress: (files: number) => void
}

export interface VerifyReport {
  backup: string
  files: number
  /** Paths of files that are missing or damaged. */
  damaged: string[]
}

const AT_ONCE = 8

/** Throws `corrupt` if the backup does not say what it consists of. */
export async function verifyBackup(
  vault: Vault,
  backup: VaultBackup,
  { recovery, signal, onProgress }: VerifyOptions,
): Promise<VerifyReport> {
  const contents = openBackup(vault, backup, recovery)
  const report: VerifyReport = { backup: backup.id, files: 0, damaged: [] }
  return await withVaultLock(vault.files, 'read', async () => {
    const checked = ahead(contents.files(), AT_ONCE, async ([path, check]) => {
      signal?.throwIfAborted()
      try {
        await check()
      } catch (error) {
        if (!(error instanceof RegistryError && ['missing', 'corrupt'].includes(error.kind))) throw error
        report.damaged.push(path)
      }
      onProgress(++report.files)
    })
    const pace = new GivingWay(signal)
    for await (const _ of checked) if (pace.isDue) await pace.pause()
    return report
  })
}
