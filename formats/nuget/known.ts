/** Finds the versions of a package. Every spelling of its id and of a version's number finds them. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type PackageEntry, readEntry } from './entry.js'
import { idOf } from './name.js'
import { compareParsed, keyOf, type ParsedVersion, parseVersion } from './version.js'

/** Throws `missing`. */
export async function knownVersion(repository: Repository, id: string, version: string): Promise<VersionRecord> {
  const found = await repository.version(idOf(id), keyOf(version) ?? '')
  if (found) return found
  throw new RegistryError('missing', `There is no version ${version} of ${id} here`, { code: 'version_missing' })
}

export function noPackage(id: string): RegistryError {
  return new RegistryError('missing', `There is no package ${id} here`, { code: 'package_missing' })
}

export interface KnownVersion {
  record: VersionRecord
  entry: PackageEntry
}

/** All versions of a package, in their order. */
export async function knownVersions(
  { repository }: Pick<RouteCall, 'repository'>,
  id: string,
): Promise<KnownVersion[]> {
  const found: (KnownVersion & { parsed: ParsedVersion })[] = []
  for await (const record of repository.versions(id)) {
    const parsed = parseVersion(record.version)
    if (parsed) found.push({ record, entry: readEntry(record.meta), parsed })
  }
  return found.sort((a, b) => compareParsed(a.parsed, b.parsed))
}
