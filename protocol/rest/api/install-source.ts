/**
 * The repository from which a version is best installed: a virtual one that contains it, because its dependencies may be in other
 * repositories or at an upstream, while clients take everything from one address.
 */

import type { PackageFile } from '../../contract/records/files.js'
import type { VersionRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { ignoreRefusal } from '../../registry/catalogue/view.js'
import type { ReadOptions } from './read-options.js'

type SourceParts = Pick<ReadOptions, 'metadata' | 'gate' | 'members' | 'open'>

export async function installSource(
  parts: SourceParts,
  repository: RepositoryRecord,
  principal: Principal,
  version: VersionRecord,
): Promise<RepositoryRecord> {
  for (const candidate of virtualOnes(parts, repository, principal, version.files[0]?.path))
    if (await gives(parts, candidate, principal, version)) return candidate
  return repository
}

/** The virtual repositories that contain another, and in which the principal may read a path: first those that reach an upstream, then those that need no token. */
export function virtualOnes(
  { metadata, gate, members }: Omit<SourceParts, 'open'>,
  { format, type, scope }: RepositoryRecord,
  principal: Principal,
  path = '',
): RepositoryRecord[] {
  if (type === 'virtual') return []
  return metadata
    .repositories()
    .filter(
      (one) => one.type === 'virtual' && one.format === format && gate.decide(principal, 'read', one, path).allowed,
    )
    .map((record) => ({ record, behind: members(record).map((member) => member.record) }))
    .filter(({ behind }) => behind.some((member) => member.scope === scope))
    .map(({ record, behind }) => ({ record, isOpen: behind.some((member) => member.type === 'remote') }))
    .sort((a, b) => Number(b.isOpen) - Number(a.isOpen) || Number(b.record.public) - Number(a.record.public))
    .map(({ record }) => record)
}

/** Another member, or a rule, may stand in the way. No upstream is asked. */
async function gives(
  { open }: SourceParts,
  candidate: RepositoryRecord,
  principal: Principal,
  { package: name, version, files }: VersionRecord,
): Promise<boolean> {
  try {
    const found = await open(candidate, principal).held().version(name, version)
    return found?.files.length === files.length && found.files.every((file, i) => isSame(file, files[i]))
  } catch (error) {
    ignoreRefusal(error)
    return false
  }
}

/** The digest of a file that nobody has requested yet is not known. A stored file at its path therefore belongs to another member. */
function isSame(a: PackageFile, b: PackageFile | undefined): boolean {
  const digestOf = (file: PackageFile) => ('digest' in file ? file.digest : undefined)
  return a.path === b?.path && digestOf(a) === digestOf(b)
}
