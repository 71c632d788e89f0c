/** The check of all stored files that an administrator asks for. Unlike the daily scrub it has no rate, and can repair from the backups. */
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { parseRecoveryKey, publicHalves, type RecoveryKey } from '../../protocol/contract/recovery/key.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { DeclaredState } from '../database/declared-state.js'
import { type JobData, jobKind, type RunningJob } from '../jobs/job.js'
import type { JobRecord } from '../jobs/job-table.js'
import type { Jobs } from '../jobs/jobs.js'
import type { RepairParts } from '../storage/content/repairs.js'
import { checkStore } from '../storage/content/store-check.js'
import type { PrimaryStorage } from '../storage/open.js'
import { SealedBackup } from './contents/sealed-backup.js'
import type { BackupWatch } from './jobs.js'
import { withVaultLock } from './place/lock.js'
import { keyName, type Vault } from './vault.js'

export interface StorageChecksParts {
  storage: PrimaryStorage
  declared: DeclaredState
  jobs: Jobs
}

const KIND = 'storage-check'

export class StorageChecks {
  readonly #watch: BackupWatch
  readonly #parts: StorageChecksParts
  /** Recovery keys of jobs that have not begun. They are never stored. */
  readonly #keys = new Map<string, RecoveryKey>()

  constructor(watch: BackupWatch, parts: StorageChecksParts) {
    this.#watch = watch
    this.#parts = parts
    parts.jobs.define(
      jobKind({
        name: KIND,
        summary: 'Compares all stored files with the records, and repairs them from nodes and backups',
        /** `opener`: the name under which this process remembers the recovery key. */
        input: z.strictObject({ opener: z.uuid().optional() }),
        run: ({ opener }, job) => this.#run(opener, job),
      }),
    )
  }

  /** Throws `invalid` for something that is no recovery key, `conflict` without a place for backups, `missing` if the key opens none. */
  async begin(recoveryKey: string | undefined, by: string): Promise<JobRecord> {
    if (recoveryKey === undefined) return await this.#parts.jobs.add(KIND, {}, by)
    const recovery = parseRecoveryKey(recoveryKey)
    await this.#watch.use((vault) => openedBy(vault, recovery))
    const opener = randomUUID()
    this.#keys.set(opener, recovery)
    return await this.#parts.jobs.add(KIND, { opener }, by)
  }

  async #run(opener: string | undefined, job: RunningJob): Promise<JobData> {
    const { storage, declared } = this.#parts
    const { pool, state: metadata, blobs, pieceRequests, content } = storage
    const parts = { pool, declared, metadata, blobs, pieceRequests, alarm: content.alarm }
    const check = (backup?: RepairParts['backup']) =>
      checkStore({ ...parts, backup, bytesPerSecond: Number.POSITIVE_INFINITY }, job)
    if (opener === undefined) return await check()
    const recovery = this.#keys.get(opener)
    this.#keys.delete(opener)
    if (!recovery) throw new RegistryError('conflict', 'The recovery key is not kept: ask for the check again')
    return await this.#watch.use((vault) =>
      withVaultLock(vault.files, 'read', async () => {
        const contents = await openedBy(vault, recovery)
        return await check((stored) => contents.blob(stored))
      }),
    )
  }
}

/** All backups that are sealed to one key share their blobs, so any of them reads the blobs of all. */
async function openedBy(vault: Vault, recovery: RecoveryKey): Promise<SealedBackup> {
  for (const id of await vault.ids()) {
    const backup = await vault.readable(id)
    if (backup?.manifest.key === keyName(publicHalves(recovery).sealing))
      return new SealedBackup(vault, backup, recovery)
  }
  throw new RegistryError('missing', 'There is no backup that this recovery key opens')
}
