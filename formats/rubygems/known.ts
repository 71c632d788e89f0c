/** Finds a gem, or throws an error that says what is missing. */
import { RegistryError } from '../../protocol/errors.js'
import type { Package } from '../../protocol/records/packages.js'
import type { Repository } from '../../protocol/repository.js'

/** Throws `missing` for a gem without versions. */
export async function knownGem(repository: Repository, name: string): Promise<Package> {
  const entry = await repository.package(name)
  if (!entry || entry.versions === 0)
    throw new RegistryError('missing', `There is no gem ${name} here`, { code: 'gem_missing' })
  return entry
}
