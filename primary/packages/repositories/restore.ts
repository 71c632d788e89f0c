/** Brings back removed versions, with everything that their format wants restored beside them. */
import { RegistryError } from '../../../protocol/errors.js'
import type { Format } from '../../../protocol/format.js'
import type { Metadata, Principal } from '../../../protocol/ports.js'
import type { Step } from '../../../protocol/records/changes.js'
import type { PublishTarget, Repository } from '../../../protocol/repository.js'

export interface RestoreParts {
  metadata: Pick<Metadata, 'removed'>
  formats: readonly Format[]
  /** Number of days during which a removed version can be restored. */
  restoreDays: number
  nowMs: () => number
}

const DAY_MS = 86_400_000

/** `path`: any file of the version. Throws `missing` if it was not removed, and `conflict` if that was too long ago. */
export async function restoreVersion(
  { metadata, formats, restoreDays, nowMs }: RestoreParts,
  repository: Repository,
  path: string,
  by: Principal,
  target: PublishTarget | undefined = repository.target,
): Promise<void> {
  const { key, record } = repository
  if (!target)
    throw new RegistryError('unsupported', `${key} is not a repository that can be written to`, {
      code: 'not_writable',
    })
  const removed = await metadata.removed(record.scope, path)
  if (!removed) throw new RegistryError('missing', `${key} has no removed file ${path}`, { code: 'artifact_missing' })
  if (nowMs() - Date.parse(removed.removedAt) > restoreDays * DAY_MS)
    throw new RegistryError('conflict', `It cannot be restored: removed files stay for at most ${restoreDays} days`, {
      code: 'restore_window_over',
    })
  const format = formats.find(({ name }) => name === record.format)
  const others = (await format?.restoredWith?.(repository, removed)) ?? []
  const step: Step = { kind: 'restore', package: removed.package, version: removed.version }
  await target.commit([...others, step], by)
}
