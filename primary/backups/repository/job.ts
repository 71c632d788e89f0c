/** Restores a repository from a backup as a job. */

import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { parseRecoveryKey, type RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { jobKind } from '../../jobs/job.js'
import type { JobRecord } from '../../jobs/job-table.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { SealedBackup } from '../contents/sealed-backup.js'
import type { BackupWatch } from '../jobs.js'
import { withVaultLock } from '../place/lock.js'
import type { RestoreTarget } from '../restored/log-point.js'
import { restoreRepository } from './restore.js'

export interface RepositoryRestoreRequest {
  /** Id of the backup. undefined: the newest, or the first one with the wanted moment. */
  backup?: string | undefined
  /** Key of the repository. */
  repository: string
  /** Key of a new repository, instead of the same one. */
  as?: string | undefined
  toTime?: string | undefined
  toNumber?: number | undefined
}

const KIND = 'repository-restore'

const input = z.strictObject({
  backup: z.string().max(64).optional(),
  repository: z.string().max(64),
  as: z.string().max(64).optional(),
  toTime: z.string().max(64).optional(),
  toNumber: z.int().nonnegative().optional(),
  /** Name under which this process remembers the recovery key. */
  opener: z.uuid(),
})

export class RepositoryRestores {
  readonly #watch: BackupWatch
  readonly #jobs: Jobs
  /** Recovery keys of jobs that have not ended. They are never stored. */
  readonly #keys = new Map<string, RecoveryKey>()

  constructor(watch: BackupWatch, jobs: Jobs) {
    this.#watch = watch
    this.#jobs = jobs
  }

  /** Throws `invalid` for something that is no recovery key, `forbidden` for another one, and `missing` if there is no such backup. */
  async begin(request: RepositoryRestoreRequest, recoveryKey: string, by: string): Promise<JobRecord> {
    const recovery = parseRecoveryKey(recoveryKey)
    const { backup, toTime, toNumber } = request
    const id = await this.#watch.use(async (vault) => {
      const chosen = await vault.choose(backup, targetOf(toTime, toNumber))
      return new SealedBackup(vault, chosen, recovery) && chosen.id
    })
    const opener = randomUUID()
    this.#keys.set(opener, recovery)
    return await this.#jobs.add(KIND, { ...request, backup: id, opener }, by)
  }

  define(
    { pool, rows, state, ledger, blobs, pieceRequests }: PrimaryStorage,
    {
      repositories,
      openSingle,
      declared,
    }: Pick<OpenRepositories, 'repositories' | 'openSingle'> & { declared: DeclaredState },
  ): void {
    if (!this.#watch.isOn) return
    const kind = jobKind({
      name: KIND,
      summary: 'Brings a repository back from a backup',
      input,
      run: async ({ opener, backup = '', repository, as, toTime, toNumber }, job) => {
        const recovery = this.#keys.get(opener)
        if (!recovery)
          throw new RegistryError('unavailable', 'Recovery keys are forgotten at a restart: ask for the restore again')
        const report = await this.#watch.use((vault) =>
          withVaultLock(vault.files, 'read', async () => {
            const found = await vault.backup(backup)
            return restoreRepository(
              { pool, declared, rows, metadata: state, ledger, blobs, pieceRequests, repositories, openSingle },
              {
                backup: found,
                contents: new SealedBackup(vault, found, recovery),
                key: repository,
                as,
                target: targetOf(toTime, toNumber),
                by: job.by,
                signal: job.signal,
                onProgress: (done) => job.progress({ done, unit: 'versions' }),
                onRefused: (sentence) => job.log(sentence),
              },
            )
          }),
        )
        this.#keys.delete(opener)
        return report
      },
    })
    this.#jobs.define(kind)
  }
}

function targetOf(time: string | undefined, number: number | undefined): RestoreTarget | undefined {
  if (number !== undefined) return { number }
  return time === undefined ? undefined : { time }
}
