/** The records of one package with its quarantined versions: as they are, or as they will be after a proposal. */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest, VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type RowKey, type Rows, rowKey, type Table, type Tables } from '../../../protocol/contract/records/rows.js'
import type { ChangeBatch } from '../../../protocol/stores/metadata/batch.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { unmarked } from '../../../protocol/stores/metadata/review-mark.js'

export interface PackageView {
  /** The versions are read only once. */
  versions(): Promise<readonly Manifest[]>
  tag(tag: string): Promise<string | undefined>
  file(path: string): Promise<RecordedFile | undefined>
}

export interface ProposedRows {
  after: Pick<ChangeBatch, 'before'>
  /** The versions that the proposal changes. */
  versions: readonly VersionKey[]
}

interface PackageViewParts {
  repository: RepositoryRecord
  metadata: Pick<Metadata, 'versions'>
  rows: Pick<Rows, 'get'>
}

export function packageView(
  { repository: { scope }, metadata, rows }: PackageViewParts,
  name: string,
  proposed?: ProposedRows,
): PackageView {
  const read = <T extends Table>(key: RowKey<T>): Promise<Tables[T] | undefined> | Tables[T] | undefined =>
    proposed ? proposed.after.before(key) : rows.get(key)
  const readVersions = async () => {
    const all = new Map<string, Manifest>()
    for await (const one of metadata.versions(scope, name)) all.set(one.version, one)
    for (const { version } of proposed?.versions.filter((key) => key.package === name) ?? []) {
      const row = await read(rowKey('version', scope, name, version))
      if (row && !row.removedAt) all.set(version, unmarked(row))
    }
    return [...all.values()]
  }
  let versions: Promise<Manifest[]> | undefined
  return {
    versions: () => {
      versions ??= readVersions()
      return versions
    },
    tag: async (tag) => (await read(rowKey('tag', scope, name, tag)))?.version,
    file: async (path) => {
      const row = await read(rowKey('file', scope, path))
      return row?.removedAt ? undefined : row
    },
  }
}
