/** The doctor's check of backups. */

import type { Diagnosis } from '../../protocol/doctor/examine.js'
import { advice, failedWith, failure, ok, timeSpan } from '../../protocol/doctor/examine.js'
import type { BackupWatch } from './jobs.js'

const BACKUPS = '/admin/backups'

/** `readsPlace`: look at the backups themselves first. */
export async function checkBackups(backups: BackupWatch, readsPlace: boolean): Promise<Diagnosis[]> {
  const begin = 'Run `cairn recovery create`, and start the primary with CAIRN_BACKUP'
  if (!backups.isWatched) return [advice('No backups are made', begin, BACKUPS)]
  if (!backups.isOn) return [failure('No more backups are made', 'Start the primary with CAIRN_BACKUP again', BACKUPS)]
  const remedy = 'Check the place that CAIRN_BACKUP names, and run `cairn backup create`'
  const unreadable = readsPlace && (await backups.refresh().catch(failedWith(remedy, BACKUPS)))
  if (unreadable) return unreadable.map((one) => ({ ...one, text: `The backups cannot be read: ${one.text}` }))
  const text =
    backups.newestAt === null
      ? 'There is no backup yet'
      : `The newest backup is ${timeSpan(backups.ageSeconds * 1000)} old`
  if (backups.isLate) return [failure(text, remedy, BACKUPS)]
  return [backups.newestAt === null ? advice(text, 'Run `cairn backup create`', BACKUPS) : ok(text)]
}
