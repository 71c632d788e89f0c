/**
 * Opens the place that the settings name. A saved folder is created only when it is saved. If it is gone later, its disk is probably not
 * mounted, and creating it again would put the backups on the primary's own disk without anybody noticing.
 */
import { readdir } from 'node:fs/promises'
import type { BackupSettings } from '../../../protocol/process/settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isBucket, Vault } from '../vault.js'

/** Throws `unavailable` for a saved folder that is gone. */
export async function openPlace(
  { place, credentials, isSaved }: BackupSettings,
  allow: readonly string[],
): Promise<Vault> {
  if (isSaved && !isBucket(place) && (await isGone(place))) {
    const sentence = `The folder ${place} is gone or was emptied. Mount its disk, or save the settings under Operations, Backups again`
    throw new RegistryError('unavailable', sentence)
  }
  return await Vault.open(place, allow, credentials)
}

/** The trial of a place leaves the folder `locks`, which a bare mount point lacks. The vault reports other errors itself. */
function isGone(folder: string): Promise<boolean> {
  return readdir(folder).then(
    (names) => !names.includes('locks') && !names.includes('backups'),
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT',
  )
}
