/**
 * The key of backups in a folder that was named on the command line. It lies in that folder, as `recovery.key`: on the day on which the
 * primary's disk is lost, the folder alone is enough, and a script can restore it. Whoever wants to keep the key elsewhere uses
 * `CAIRN_BACKUP`, whose backups are sealed to the recovery key of the registry.
 */

import {
  newRecoveryKey,
  parseRecoveryKey,
  publicHalves,
  type RecoveryKey,
} from '../../../protocol/contract/recovery/key.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { textOf } from '../place/files.js'
import { withVaultLock } from '../place/lock.js'
import { keyName, type Vault, type VaultBackup } from '../vault.js'

const FILE = 'recovery.key'
/** Instead of the key of a log: nodes do not know this recovery key, so it must not begin an epoch. */
const NO_LOG = new Uint8Array(32)

/** undefined: the folder has no key, or another one opens the backup. */
export async function folderKey(vault: Vault, { manifest }: VaultBackup): Promise<RecoveryKey | undefined> {
  const found = await readKey(vault)
  return found && keyName(publicHalves(found).sealing) === manifest.key ? found : undefined
}

/** The key for the next backup. The first one creates it. undefined: the folder has backups that another key opens. */
export async function ownKey(vault: Vault): Promise<RecoveryKey | undefined> {
  const known = await readKey(vault)
  if (known) return known
  const { files } = vault
  // Nobody else may use the folder, since a key that was replaced would leave a backup that nobody can open.
  return await withVaultLock(files, 'prune', async () => {
    const made = await readKey(vault)
    if (made) return made
    for await (const _ of files.list('backups')) return undefined
    const text = newRecoveryKey(NO_LOG)
    await files.write(FILE, singleChunk(Buffer.from(`${text}\n`)))
    await files.settle()
    return parseRecoveryKey(text)
  })
}

export function isFolderKey({ logKey }: RecoveryKey): boolean {
  return Buffer.compare(logKey, NO_LOG) === 0
}

async function readKey({ files }: Vault): Promise<RecoveryKey | undefined> {
  try {
    return parseRecoveryKey(await textOf(files, FILE))
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'missing') return undefined
    throw error
  }
}
