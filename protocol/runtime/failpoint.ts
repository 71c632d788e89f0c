/**
 * Steps at which tests can end this process like a power failure: with `CAIRN_FAILPOINT=<name>:crash`, the process kills itself with
 * SIGKILL when it first reaches the named step. Without the variable, a step costs one comparison.
 */

/** Steps of a restore from a backup (primary/backups/restore.ts), in order. At `restored`, the new state has replaced the old one. */
export const RESTORE_STEPS = [
  'restore-begun',
  'restore-migrated',
  'restore-table-copied',
  'restore-filled',
  'restore-blob-copied',
  'restore-keys-written',
  'restore-missing-noted',
  'restore-marked',
  'restore-epoch-noted',
  'restore-tables-switched',
  'restored',
  'restore-unmarked',
] as const

/** Steps at which a backup has written a pack, and at which pruning has made the successor of one durable (primary/backups/). */
export const BACKUP_STEPS = ['backup-pack-written', 'backup-pack-replaced'] as const

/** Steps at which records in packs are destroyed (protocol/stores/packs/): by deletion, by compaction, and for a downgrade. */
export const PACK_UPKEEP_STEPS = ['records-erased', 'records-moved', 'pack-cut', 'pack-unpacked'] as const

/** Steps of a task (primary/jobs/workers/), at the primary and in its worker. */
export const TASK_STEPS = {
  primary: ['task-sent', 'task-proposal-accepted', 'task-result-received'],
  worker: ['task-begun', 'task-proposal-noted', 'task-proposal-answered', 'task-done'],
} as const

/** The steps between receiving a client's bytes and making them visible to everybody, in order. */
export const FAILPOINTS = [
  // A small blob takes the first three steps, and a large one the next three.
  'pack-created',
  'pack-written',
  'pack-synced',
  'bytes-synced',
  'blob-renamed',
  'names-synced',
  'before-commit',
  'committed',
  'before-sign',
  'before-feed',
  'before-apply',
  'applied',
  // For a node that accepts a proposal under a lease. At `copied`, peers have stored the proposal but this node has not; at `taken`, both
  // have, but the client has not been told.
  'copied',
  'taken',
  ...BACKUP_STEPS,
  ...RESTORE_STEPS,
  ...PACK_UPKEEP_STEPS,
  ...TASK_STEPS.primary,
  ...TASK_STEPS.worker,
] as const

export type Failpoint = (typeof FAILPOINTS)[number]

const armed = armedBy(process.env.CAIRN_FAILPOINT)

export function failpoint(name: Failpoint): void {
  if (armed === name) process.kill(process.pid, 'SIGKILL')
}

/** Rejects unknown names, because a test with a misspelt name would otherwise pass without testing anything. */
export function armedBy(setting: string | undefined): Failpoint | undefined {
  if (setting === undefined || setting === '') return undefined
  const found = FAILPOINTS.find((name) => setting === `${name}:crash`)
  if (!found) throw new Error(`CAIRN_FAILPOINT=${setting}: there is no such step`)
  return found
}
