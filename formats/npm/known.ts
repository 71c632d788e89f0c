/** Looks up a package that must exist. */

import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Throws `missing` for a package without versions. */
export async function knownPackage(repository: Repository, name: string): Promise<Package> {
  const entry = await repository.package(name)
  if (!entry || entry.versions === 0) throw noPackage(name)
  return entry
}

export function noPackage(name: string): RegistryError {
  return new RegistryError('missing', `There is no package ${name} here`, { code: 'package_missing' })
}

export async function allVersions(repository: Repository, name: string): Promise<Map<string, VersionRecord>> {
  const versions = new Map<string, VersionRecord>()
  for await (const version of repository.versions(name)) versions.set(version.version, version)
  return versions
}
