/** Adds, prunes or verifies a backup in the primary's own worker, so that requests never wait while tables are compressed or lists are compared. */
import type { RunningJob } from '../jobs/job.js'
import { jobTask } from '../jobs/workers/job-task.js'
import { addBackup, type VaultCreateOptions, type VaultReport } from './create.js'
import { type KeptBackups, type PruneReport, pruneVault } from './prune.js'
import { Vault } from './vault.js'
import { type VerifyReport, verifyBackup } from './verify.js'

export type VaultWork =
  | ({ kind: 'add'; at: Date } & Pick<VaultCreateOptions, 'settings' | 'database' | 'version' | 'isFull' | 'reason'>)
  | { kind: 'prune'; keep: KeptBackups }
  | { kind: 'verify'; backup: string }

export interface VaultReports {
  add: VaultReport
  prune: PruneReport
  verify: VerifyReport
}

interface VaultOrder extends Pick<Vault, 'place' | 'allow' | 'credentials'> {
  work: VaultWork
}

export const vaultTask = jobTask<VaultOrder, VaultReports[keyof VaultReports]>({
  name: 'vault',
  staysWithPrimary: true,
  run: async ({ place, allow, credentials, work }, job, { declared, signal }) => {
    const onProgress = (done: number, unit = 'files'): void => job.progress({ done, unit })
    const vault = await Vault.open(place, allow, credentials)
    try {
      if (work.kind === 'prune') return await pruneForJob(vault, work.keep, job)
      if (work.kind === 'verify')
        return await verifyBackup(vault, await vault.backup(work.backup), { signal, onProgress })
      return await addBackup(vault, { ...work, declared, now: () => work.at, signal, onProgress })
    } finally {
      await vault.close()
    }
  },
})

/** An interrupted pruning begins anew, and what it had removed counts. */
export async function pruneForJob(
  vault: Vault,
  keep: KeptBackups,
  job: Pick<RunningJob, 'position' | 'progress' | 'signal'>,
): Promise<PruneReport> {
  const { removed = [], files = 0 } = (job.position ?? {}) as Partial<PruneReport>
  const withEarlier = (now: PruneReport) => ({ removed: [...removed, ...now.removed], files: files + now.files })
  const onProgress = (now: PruneReport): void =>
    job.progress({ done: files + now.files, unit: 'files' }, withEarlier(now))
  const report = await pruneVault(vault, keep, { signal: job.signal, onProgress })
  return { ...report, ...withEarlier(report) }
}
