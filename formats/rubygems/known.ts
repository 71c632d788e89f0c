/** Finds a gem, or throws an error that says what is missing. */

import type { Package } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Throws `missing` for a gem without versions. */
export async function knownGem(repository: Repository, name: string): Promise<Package> {
  const entry = await repository.package(name)
  if (!entry || entry.versions === 0)
    throw new RegistryError('missing', `There is no gem ${name} here`, { code: 'gem_missing' })
  return entry
}
