/** Finds a crate or a version, or throws a clear error. Every spelling of a crate's name finds it. */

import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type IndexLine, readLine } from './line.js'
import { keyOf } from './version.js'

/** Throws `missing` for a crate without versions. */
export async function knownCrate(repository: Repository, name: string): Promise<Package> {
  const entry = await repository.package(name.toLowerCase())
  if (!entry || entry.versions === 0)
    throw new RegistryError('missing', `There is no crate ${name} here`, { code: 'crate_missing' })
  return entry
}

/** Throws `missing`. Build metadata must match what was published. */
export async function knownVersion(
  repository: Repository,
  name: string,
  version: string,
): Promise<{ entry: VersionRecord; line: IndexLine }> {
  const found = await findVersion(repository, name, version)
  if (found) return found
  throw new RegistryError('missing', `There is no version ${version} of ${name} here`, { code: 'version_missing' })
}

export async function findVersion(
  repository: Repository,
  name: string,
  version: string,
): Promise<{ entry: VersionRecord; line: IndexLine } | undefined> {
  // Some old crates of other registries have versions that differ only in build metadata.
  for (const key of new Set([keyOf(version), version])) {
    const entry = await repository.version(name.toLowerCase(), key)
    const line = entry && readLine(entry.meta)
    if (entry && line?.vers === version) return { entry, line }
  }
  return undefined
}
