/** Backups that a running primary makes, and the restore of single repositories from them. */

import { errorFields } from '../../protocol/observe/log.js'
import type { ProcessParts } from '../feature.js'
import { feature } from '../feature.js'
import type { Jobs } from '../jobs/jobs.js'
import type { Repositories } from '../packages/repositories/repositories.js'
import type { PrimaryStorage } from '../storage/open.js'
import { backupEndpoints } from './backups.endpoints.js'
import { checkBackups } from './checks.js'
import type { VaultJobsParts } from './jobs.js'
import { BackupWatch, defineVaultJobs } from './jobs.js'
import { RepositoryRestores } from './repository/job.js'
import { dropRestored } from './restored/schema.js'

const WATCH_MS = 600_000
const UNREADABLE = 'the place with the backups cannot be read'

function open(
  parts: ProcessParts & VaultJobsParts & { storage: PrimaryStorage; jobs: Jobs; repositories: Repositories },
) {
  const { settings, storage, jobs, nowMs, log, life } = parts
  // While a primary runs, no restore does: an interrupted one left these tables.
  void dropRestored(storage.pool).catch((error) =>
    log.warn(errorFields(error), 'the tables of an interrupted restore remain'),
  )
  const backups = new BackupWatch(settings, nowMs)
  defineVaultJobs(settings, backups, parts)
  life.regularly(() => backups.refresh(), WATCH_MS, UNREADABLE)
  void backups.refresh().catch((error) => log.warn(errorFields(error), UNREADABLE))
  const repositoryRestores = new RepositoryRestores(backups, jobs)
  repositoryRestores.define(storage, parts)
  return { backups, repositoryRestores }
}

export const backupsFeature = feature({
  open,
  endpoints: [backupEndpoints],
  observe: ({ backups }, metrics) =>
    backups.whenWatched(() => {
      metrics.gauge('cairn_backup_age_seconds', 'Seconds since the newest backup.', () => backups.ageSeconds)
      metrics.gauge('cairn_backup_late', 'Whether the newest backup is too old (1), or not (0).', () =>
        Number(backups.isLate),
      )
    }),
  checks: ({ backups }, { isThorough }) => ({ backups: () => checkBackups(backups, isThorough) }),
  checksWhenStopped: (settings) => ({ backups: () => checkBackups(new BackupWatch(settings, Date.now), true) }),
})
