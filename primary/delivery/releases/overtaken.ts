/** A promotion or rollback is planned again when a publish has changed one of its packages before it could be committed. */

import { inTurn, type ScopedPackage } from '../../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { RepositoryChange } from './package-change.js'

/** Each attempt checks the conditions and asks the validators again, while other changes of releases wait. */
const ATTEMPTS = 20

class Overtaken extends Error {
  readonly packages: readonly ScopedPackage[]

  constructor(packages: readonly ScopedPackage[]) {
    super('Another writer was faster')
    this.packages = packages
  }
}

/** Rethrows the ledger's refusal of these changes. If they were outdated, `replanning` makes another attempt. */
export async function refused(error: unknown, changes: readonly RepositoryChange[]): Promise<never> {
  if (!(error instanceof RegistryError && error.kind === 'conflict')) throw error
  const changed: ScopedPackage[] = []
  for (const { target, locks } of changes)
    for (const { package: name, last } of locks)
      if (((await target.recorded.package(name))?.last ?? 0) !== last)
        changed.push({ scope: target.record.scope, package: name })
  throw changed.length > 0 ? new Overtaken(changed) : error
}

/** Repeats an attempt that was overtaken. Publishes of the packages in question wait meanwhile, so that they do not overtake it again. */
export async function replanning<T>(attempt: () => Promise<T>): Promise<T> {
  const contested = new Map<string, ScopedPackage>()
  for (let attempts = 0; attempts < ATTEMPTS; attempts++)
    try {
      return await inTurn([...contested.values()], attempt)
    } catch (error) {
      if (!(error instanceof Overtaken)) throw error
      for (const one of error.packages) contested.set(`${one.scope} ${one.package}`, one)
    }
  const sentence = 'Others keep changing packages of this release; try again'
  throw new RegistryError('unavailable', sentence, { retryAfter: 1, code: 'busy' })
}
