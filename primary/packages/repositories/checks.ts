/** The doctor's check that the database has every change, and the content store every file. */

import { type Diagnosis, failure, ok } from '../../../protocol/process/doctor/examine.js'
import type { Jobs } from '../../jobs/jobs.js'
import { knownDamage, lastCheck } from '../../storage/content/checks.js'
import type { PrimaryStorage } from '../../storage/open.js'

export async function checkConsistency(storage: PrimaryStorage, jobs: Jobs): Promise<Diagnosis[]> {
  if (storage.ledger.isBehind) {
    const remedy = 'Bring back the newer database, or stop the primary and run `cairn rescue --restored`'
    return [failure('The database lacks committed changes, so nothing can be written', remedy)]
  }
  const scrub = await lastCheck(jobs)
  const damage = knownDamage(storage.content.alarm)
  if (scrub?.state === 'failed') {
    const remedy =
      'The log of the job names the files. `cairn storage check --recovery-key-file FILE` repairs them from the backups. Upload the others again, or remove them'
    return [failure(`The check of stored files failed: ${scrub.error}`, remedy, `/admin/jobs/${scrub.id}`), ...damage]
  }
  if (damage.length > 0) return damage
  const files = scrub ? 'the last check found all files intact' : 'the files have not been read again yet'
  return [ok(`The database has all changes of the signed log, and ${files}`)]
}
