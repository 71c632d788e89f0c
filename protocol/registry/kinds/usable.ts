/** `Repository.versions` ends with the reason if none of a package's versions may be used. Lists of many packages leave such a package out. */

import type { VersionRecord } from '../../contract/records/packages.js'
import type { Repository } from '../../format/repository.js'
import { type ErrorKind, RegistryError } from '../../runtime/errors.js'

/** `ignored`: the errors after which the package counts as empty. */
export async function* eachUsableVersion(
  repository: Pick<Repository, 'versions'>,
  name: string,
  ignored: readonly ErrorKind[] = ['forbidden'],
): AsyncGenerator<VersionRecord, void, undefined> {
  try {
    yield* repository.versions(name)
  } catch (error) {
    if (!(error instanceof RegistryError && ignored.includes(error.kind))) throw error
  }
}

export async function usableVersions(
  repository: Pick<Repository, 'versions'>,
  name: string,
  ignored?: readonly ErrorKind[],
): Promise<VersionRecord[]> {
  const versions: VersionRecord[] = []
  for await (const version of eachUsableVersion(repository, name, ignored)) versions.push(version)
  return versions
}
