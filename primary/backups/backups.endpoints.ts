/** Lists, verifies and removes backups, and restores single repositories. Restoring everything takes a command on the primary's machine. */
import { z } from 'zod'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { API } from '../../protocol/rest/api/reads.js'
import { backupList } from '../../protocol/rest/shapes/backups.js'
import { jobShape } from '../../protocol/rest/shapes/jobs.js'
import { typedMoment } from '../../protocol/rest/shapes/records.js'
import { jobJson } from '../jobs/jobs.endpoints.js'
import type { Jobs } from '../jobs/jobs.js'
import { backupJson } from './contents/manifest.js'
import type { BackupWatch } from './jobs.js'
import type { RepositoryRestores } from './repository/job.js'
import type { StorageChecks } from './storage-check.js'

export interface BackupsOptions {
  backups: Pick<BackupWatch, 'list' | 'isOn' | 'isLate' | 'newestAt'>
  repositoryRestores: Pick<RepositoryRestores, 'begin'>
  storageChecks: Pick<StorageChecks, 'begin'>
  jobs: Pick<Jobs, 'add'>
}

const PATH = `${API}/backups` as const

const backupId = z.string().min(1).max(64).meta({ description: 'Default: the newest backup' })
const repositoryKey = z.string().min(1).max(64)

export function backupEndpoints({ backups, repositoryRestores, storageChecks, jobs }: BackupsOptions) {
  return [
    endpoint({
      name: 'backups.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists backups, the newest first',
      access: 'auditor',
      reply: backupList,
      handle: async () => {
        const found = await backups.list()
        return {
          items: found.backups.map(backupJson),
          damaged: found.damaged,
          is_on: backups.isOn,
          is_late: backups.isLate,
          newest_at: backups.newestAt,
        }
      },
    }),
    endpoint({
      name: 'backups.verify',
      method: 'POST',
      path: `${PATH}/verify`,
      summary: 'Starts a job that reads a backup to find damage',
      access: 'administrator',
      body: z.strictObject({ backup: backupId.optional() }),
      reply: jobShape,
      status: 201,
      handle: async ({ body, principal }) => jobJson(await jobs.add('backup-verify', body, principal.name)),
    }),
    endpoint({
      name: 'backups.prune',
      method: 'POST',
      path: `${PATH}/prune`,
      summary: 'Starts a job that removes the backups that are not kept any more',
      access: 'administrator',
      reply: jobShape,
      status: 201,
      handle: async ({ principal }) => jobJson(await jobs.add('backup-prune', {}, principal.name)),
    }),
    endpoint({
      name: 'backups.restore_repository',
      method: 'POST',
      path: `${PATH}/restore-repository`,
      summary: 'Starts a job that brings a repository back from a backup, also one that was removed',
      access: 'administrator',
      body: z.strictObject({
        repository: repositoryKey,
        as: repositoryKey.optional().meta({ description: 'Key of a new repository, instead of the same one' }),
        backup: backupId.optional(),
        to_time: typedMoment.optional(),
        to_number: z.int().nonnegative().optional().meta({ description: 'As it was at this position in the log' }),
        recovery_key: z.string().max(256).meta({ description: 'Opens the backup. It is not stored' }),
      }),
      reply: jobShape,
      status: 201,
      handle: async ({ body, principal, note }) => {
        const { repository, as, backup, to_time: toTime, to_number: toNumber, recovery_key: key } = body
        const job = await repositoryRestores.begin({ repository, as, backup, toTime, toNumber }, key, principal.name)
        note.repository = repository
        note.job = job.id
        return jobJson(job)
      },
    }),
    endpoint({
      name: 'storage.check',
      method: 'POST',
      path: `${API}/storage/check`,
      summary: 'Starts a job that compares all stored files with the records, and repairs them from nodes and backups',
      access: 'administrator',
      body: z.strictObject({
        recovery_key: z.string().max(256).optional().meta({ description: 'Opens the backups. It is not stored' }),
      }),
      reply: jobShape,
      status: 201,
      handle: async ({ body, principal }) => jobJson(await storageChecks.begin(body.recovery_key, principal.name)),
    }),
  ]
}
