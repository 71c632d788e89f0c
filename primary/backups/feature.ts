/** Backups that a running primary makes, and the restore of single repositories from them. */

import { errorFields } from '../../protocol/process/observe/log.js'
import { feature, type ProcessParts } from '../feature.js'
import type { Jobs } from '../jobs/jobs.js'
import type { OpenRepositories } from '../packages/repositories/open.js'
import type { PrimaryStorage } from '../storage/open.js'
import { backupEndpoints } from './backups.endpoints.js'
import { checkBackups } from './checks.js'
import { BackupWatch, defineVaultJobs, type VaultJobsParts } from './jobs.js'
import { RepositoryRestores } from './repository/job.js'
import { dropRestored } from './restored/schema.js'
import { backupsOfMachine } from './settings/saved.js'
import { backupSettingsEndpoints } from './settings/settings.endpoints.js'
import { BackupSetup, type BackupSetupParts } from './settings/setup.js'
import { StorageChecks } from './storage-check.js'
import { vaultTask } from './vault-task.js'

const WATCH_MS = 600_000
const UNREADABLE = 'the place with the backups cannot be read'

async function open(
  parts: ProcessParts &
    VaultJobsParts &
    BackupSetupParts &
    Pick<OpenRepositories, 'repositories' | 'openSingle'> & { storage: PrimaryStorage; jobs: Jobs },
) {
  const { settings, storage, jobs, nowMs, log, life } = parts
  // While a primary runs, no restore does: an interrupted one left these tables.
  void dropRestored(storage.pool).catch((error) =>
    log.warn(errorFields(error), 'the tables of an interrupted restore remain'),
  )
  const backups = new BackupWatch(settings, nowMs)
  const repositoryRestores = new RepositoryRestores(backups, jobs)
  const backupSetup = new BackupSetup(parts, (inForce) => {
    backups.change(inForce)
    defineVaultJobs(settings, backups, parts)
    repositoryRestores.define(storage, parts)
  })
  await backupSetup.load()
  life.regularly(() => backups.refresh(), WATCH_MS, UNREADABLE)
  void backups.refresh().catch((error) => log.warn(errorFields(error), UNREADABLE))
  const storageChecks = new StorageChecks(backups, parts)
  return { backups, backupSetup, storageChecks, repositoryRestores }
}

export const backupsFeature = feature({
  open,
  endpoints: [backupEndpoints, backupSettingsEndpoints],
  tasks: [vaultTask],
  configuration: () => import('./configuration.js'),
  observe: ({ backups }, metrics) => {
    metrics.gauge(
      'cairn_backup_missing',
      'Whether the primary has no readable place with a backup in it (1), or has one (0).',
      () => Number(!backups.isOn || backups.newestAt === null || backups.readError !== undefined),
    )
    metrics.gauge('cairn_backup_age_seconds', 'Seconds since the newest backup, if there is one.', () =>
      backups.newestAt === null ? [] : backups.ageSeconds,
    )
    metrics.gauge('cairn_backup_late', 'Whether the newest backup is too old (1), or not (0).', () =>
      backups.isWatched ? Number(backups.isLate) : [],
    )
  },
  checks: ({ backups, backupSetup, storage }, { isThorough }) => ({
    backups: () =>
      checkBackups(backups, {
        readsPlace: isThorough,
        isSuspended: backupSetup.shown.is_suspended,
        lacksKey: !storage.state.access('recovery', 'key'),
      }),
  }),
  checksWhenStopped: (settings) => ({
    backups: async () => {
      const watch = new BackupWatch({ ...settings, backups: await backupsOfMachine(settings) }, Date.now)
      return checkBackups(watch, { readsPlace: true })
    },
  }),
  state: {
    tables: {
      // A rescue may be a rehearsal, like a restore (restore.ts).
      backup_settings: { is: 'carried', parcel: 'backups', by: 'is_only::text', reset: { is_suspended: true } },
    },
  },
})
