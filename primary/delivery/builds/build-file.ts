/** An input or output of a build, with the version that it belongs to. Indexes and layers of images do not count as inputs or outputs. */

import { packageKey } from '../../../protocol/contract/records/advisory.js'
import { isIndexSet, type VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface BuildFile extends VersionKey {
  scope: string
  /** The display names of the package and the version. */
  name: string
  label: string
  /** `packageKey`. */
  key: string
  /** null: a lock file has named the version, and its file is not known. */
  path: string | null
  digest: string | null
}

export interface BuildFileParts {
  metadata: Pick<Metadata, 'scope' | 'version'>
  formats: readonly Format[]
}

type VersionFile = VersionKey & Pick<BuildFile, 'path' | 'digest'>

/** In the order of `columnsOf`. */
export const FILE_COLUMNS = 'scope, package, version, name, label, key, path, digest'

/** Returns the files that belong to a version. */
export async function buildFilesOf(
  { metadata, formats }: BuildFileParts,
  scope: string,
  files: readonly VersionFile[],
): Promise<BuildFile[]> {
  const format = formats.find(({ name }) => name === metadata.scope(scope)?.format)
  if (!format) return []
  const { grammar } = format
  const found: BuildFile[] = []
  for (const { package: recorded, version, path, digest } of files.filter((file) => isOfVersion(format, file))) {
    const entry = grammar?.version && (await metadata.version(scope, recorded, version))
    const { package: name, version: label } = grammar?.release?.(recorded) ?? {
      package: recorded,
      version: (entry && grammar?.version?.(entry.meta)) ?? version,
    }
    const key = packageKey(format.name, canonicalName(format, name))
    found.push({ scope, package: recorded, version, name, label, key, path, digest })
  }
  return found
}

function isOfVersion(format: Format, file: VersionKey): boolean {
  const isNamed = file.version !== '' || format.isPlain === true
  return isNamed && !isIndexSet(file.package) && format.isVersion?.(file) !== false
}

/** The parameters for an `unnest` of eight arrays of text. */
export function columnsOf(files: readonly BuildFile[]): (string | null)[][] {
  const names = ['scope', 'package', 'version', 'name', 'label', 'key', 'path', 'digest'] as const
  return names.map((name) => files.map((file) => file[name]))
}
