/**
 * Removes the damaged files of the newest backup. A backup never writes a file that the place has already, so every later one would share
 * the damage.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listPath, type Vault, type VaultBackup } from './vault.js'
import type { VerifyReport } from './verify.js'

export async function discardDamaged(
  vault: Vault,
  verify: (backup: VaultBackup) => Promise<VerifyReport>,
): Promise<void> {
  const [id] = await vault.ids()
  const backup = id === undefined ? undefined : await vault.readable(id)
  if (!backup || backup.copy) return
  const lists: string[] = []
  for (const list of backup.manifest.blobs.lists)
    await vault.list(list).catch((error: unknown) => {
      if (!(error instanceof RegistryError && ['missing', 'corrupt'].includes(error.kind))) throw error
      lists.push(listPath(list))
    })
  // A backup cannot be verified without its lists.
  for (const path of lists.length > 0 ? lists : (await verify(backup)).damaged) await vault.files.delete(path)
  await vault.files.settle()
}
