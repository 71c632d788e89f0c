/** Brings back removed versions, with everything that their format wants restored beside them, and files that were deleted singly. */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PublishTarget } from '../../../protocol/stores/publish-target.js'
import { type RestoreFileParts, restoreFile } from './restore-file.js'

export interface RestoreParts extends RestoreFileParts {
  metadata: Pick<Metadata, 'removed' | 'version'>
  formats: readonly Format[]
  /** Number of days during which a removed version can be restored. */
  restoreDays: number
  nowMs: () => number
}

const DAY_MS = 86_400_000

/** `path`: any file of the version. Throws `missing` if it was not removed, and `conflict` if that was too long ago. */
export async function restoreVersion(
  parts: RestoreParts,
  repository: Repository,
  path: string,
  by: Principal,
  target: PublishTarget | undefined = repository.target,
): Promise<void> {
  const { metadata, formats, restoreDays, nowMs } = parts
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
  if (!(await metadata.version(record.scope, removed.package, removed.version))) {
    const others = (await format?.restoredWith?.(repository, removed)) ?? []
    const step: Step = { kind: 'restore', package: removed.package, version: removed.version }
    await target.commit([...others, step], by)
  }
  // The file may have been deleted by itself, before its version was.
  if (await metadata.removed(record.scope, path))
    await restoreFile(parts, { repository, principal: by, target: () => target }, format, removed)
}
