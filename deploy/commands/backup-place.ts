/** The place that a command for backups is about: a folder that it names, `CAIRN_BACKUP`, or the place that was saved in the console. */
import { resolve } from 'node:path'
import type { Vault, VaultBackup } from '../../primary/backups/vault.js'
import { parseRecoveryKey, type RecoveryKey } from '../../protocol/contract/recovery/key.js'
import type { BackupSettings, PrimarySettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { primarySettings } from '../config/parts.js'
import { settingsFor, type Terminal } from '../terminal.js'
import { readTextFile } from './input-file.js'
import { typedSettings } from './options.js'

/** `isOwn`: the place is a named folder, which the primary does not use by itself. */
export async function settingsOf(
  folder: string | undefined,
  flags: object,
  terminal: Terminal,
): Promise<{ settings: PrimarySettings; isOwn: boolean }> {
  const { values } = await settingsFor('primary', typedSettings({ ...flags }), terminal)
  const { backupsOfMachine } = await import('../../primary/backups/settings/saved.js')
  const settings = primarySettings(values)
  const backups = await backupsOfMachine(settings)
  const backup = folder === undefined ? undefined : resolve(terminal.folder, folder)
  const isOwn = backup !== undefined && backup !== (backups && resolve(backups.place))
  return { settings: isOwn ? primarySettings({ ...values, backup }) : { ...settings, backups }, isOwn }
}

export async function withBackups<T>(
  { backups, storage }: PrimarySettings,
  use: (vault: Vault, settings: BackupSettings) => Promise<T>,
): Promise<T> {
  if (!backups)
    throw new RegistryError('invalid', 'Name a folder, or the place of all backups with CAIRN_BACKUP', {
      code: 'usage',
    })
  const { openPlace } = await import('../../primary/backups/settings/open-place.js')
  const vault = await openPlace(backups, storage.allow)
  try {
    return await use(vault, backups)
  } finally {
    await vault.close()
  }
}

/** `recovery`: the recovery key that the command names, if it is one of a registry. `opener`: the key that opens the backup. */
export async function keysFor(
  vault: Vault,
  backup: VaultBackup,
  { recoveryKeyFile }: { recoveryKeyFile?: string },
  terminal: Terminal,
): Promise<{ opener: RecoveryKey | undefined; recovery: RecoveryKey | undefined }> {
  const { folderKey, isFolderKey } = await import('../../primary/backups/contents/folder-key.js')
  const named =
    recoveryKeyFile === undefined ? undefined : parseRecoveryKey(await readTextFile(recoveryKeyFile, terminal))
  const opener = (await folderKey(vault, backup)) ?? named
  return { opener, recovery: named && isFolderKey(named) ? undefined : named }
}

export function progress(terminal: Terminal, sentence: string): void {
  if (terminal.watched) terminal.err.write(`${sentence}\n`)
}
