/**
 * Brings a deleted file back into a version that still exists, with the files that were deleted together with it, and with what the
 * version's entry said about them. It passes the same rules as an upload of these files.
 */
import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { RemovedFile, VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { changePackage } from '../../../protocol/registry/kinds/change-package.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { undated } from './version-files.js'

export interface RestoreFileParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'removed' | 'version'>
}

/** Throws `conflict` if the format cannot describe the file again, or the version has been published anew. */
export async function restoreFile(
  { pool, metadata }: RestoreFileParts,
  call: Parameters<typeof changePackage>[0],
  format: Pick<Format, 'merging'> | undefined,
  removed: RemovedFile,
): Promise<void> {
  const { scope } = call.repository.record
  const key = { package: removed.package, version: removed.version }
  await changePackage(call, key.package, async () => {
    const present = await metadata.version(scope, key.package, key.version)
    const earlier = await lastWith(pool, scope, removed)
    if (!present || earlier?.first !== present.first) throw notByItself(removed)
    const returning: RecordedFile[] = []
    for (const file of recordedFiles(earlier)) {
      const gone = await metadata.removed(scope, file.path)
      if (gone?.removedAt === removed.removedAt && gone.digest === file.digest) returning.push(undated(file))
    }
    const target = call.target()
    const files = [...present.files, ...returning]
    const merge = { present, earlierEntry: earlier.meta, returning, files, sign: target.sign.bind(target) }
    const meta = earlier.publishedAt === present.publishedAt ? await format?.merging?.entry?.(merge) : undefined
    if (meta === undefined || returning.length === 0) throw notByItself(removed)
    const amended: Step[] = meta === present.meta ? [] : [{ kind: 'amend', ...key, meta }]
    return { steps: [{ kind: 'add', ...key, files: returning }, ...amended], isLocked: true }
  })
}

/** The version as it was before the file was deleted. */
async function lastWith(
  pool: RestoreFileParts['pool'],
  scope: string,
  { package: name, version, path }: RemovedFile,
): Promise<VersionRecord | undefined> {
  const { rows } = await pool.query<{ value: string }>(
    `select value from record where kind = 'version' and scope = $1 and name = $2 and sub = $3 and until is not null
       and strpos(value, $4) > 0 order by since desc limit 1`,
    [scope, name, version, `"path":${JSON.stringify(path)}`],
  )
  return rows[0] && (JSON.parse(rows[0].value) as VersionRecord)
}

function notByItself({ path }: RemovedFile): RegistryError {
  return new RegistryError('conflict', `${path} cannot be restored into its version as that is now: upload it again`)
}
