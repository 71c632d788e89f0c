/** The doctor's check of backups. */

import { type Diagnosis, failure, ok, timeSpan, warning } from '../../protocol/process/doctor/examine.js'
import type { BackupWatch } from './jobs.js'

const BACKUPS = '/admin/backups'

interface BackupCheckOptions {
  /** Look at the backups themselves first. */
  readsPlace: boolean
  isSuspended?: boolean
  /** The registry is known to have no recovery key. */
  lacksKey?: boolean
}

export async function checkBackups(backups: BackupWatch, options: BackupCheckOptions): Promise<Diagnosis[]> {
  const { readsPlace, isSuspended, lacksKey } = options
  const begin = 'Set them up in the console under Operations, Backups, or start the primary with CAIRN_BACKUP'
  const resume = 'If this primary replaces the original, save the settings under Operations, Backups again'
  if (isSuspended) return [failure('Backups are suspended since this primary was restored', resume, BACKUPS)]
  if (!backups.isWatched) return [warning('No backups are made', begin, BACKUPS)]
  if (!backups.isOn) return [failure('No more backups are made', begin, BACKUPS)]
  const remedy = lacksKey
    ? 'Backups need a recovery key: run `cairn recovery create`, and then `cairn job run backup`'
    : `Check ${backups.place}, and run \`cairn job run backup\``
  if (readsPlace) await backups.refresh().catch(() => undefined)
  if (backups.readError !== undefined) {
    const move = backups.damaged && `Move that file out of ${backups.place}, and run \`cairn job run backup\``
    return [failure(`The backups cannot be read: ${backups.readError}`, move ?? remedy, BACKUPS)]
  }
  const text =
    backups.newestAt === null
      ? 'There is no backup yet'
      : `The newest backup is ${timeSpan(backups.ageSeconds * 1000)} old`
  if (backups.isLate) return [failure(text, remedy, BACKUPS)]
  if (backups.lost > 0) {
    const repair = 'Run `cairn storage check`, and then `cairn job run backup`'
    return [failure(`${text}, and lacks published files: ${backups.lost}`, repair, BACKUPS)]
  }
  return [backups.newestAt === null ? warning(text, remedy, BACKUPS) : ok(text)]
}
