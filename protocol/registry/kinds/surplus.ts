/** Removes what a format's retention rules do not keep, package by package, from a local repository. */

import type { Step } from '../../contract/records/changes.js'
import type { Principal } from '../../contract/records/principal.js'
import type { Repository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import type { PublishTarget } from '../../stores/publish-target.js'
import { hasReviews } from '../rules/review.js'

const PAGE = 500

export interface SurplusRule {
  /** The steps that remove what a package need not keep. */
  surplus(name: string, target: PublishTarget): Promise<Step[]>
  /** The package whose contents decide what is surplus in `name`. Default: `name` itself. */
  decidedBy?(name: string): string
}

/**
 * A package that changes meanwhile, or that a node holds on lease, is left as it is until the next run. So is one with a version that waits
 * for a reviewer, because that version must not displace those that can be used.
 */
export async function removeSurplus(repository: Repository, by: Principal, rule: SurplusRule): Promise<void> {
  const { target } = repository
  if (!target) return
  for (let after: string | undefined; ;) {
    const packages = await repository.packages({ limit: PAGE, ...(after === undefined ? {} : { after }) })
    for (const { name } of packages) {
      const decisive = rule.decidedBy?.(name) ?? name
      const last = (await repository.package(decisive))?.last ?? 0
      const steps = await rule.surplus(name, target)
      if (steps.length === 0 || (await hasQuarantinedVersion(repository, decisive))) continue
      try {
        await target.commit(steps, by, { package: decisive, last })
      } catch (error) {
        if (!(error instanceof RegistryError && error.kind === 'conflict')) throw error
      }
    }
    after = packages.at(-1)?.name
    if (packages.length < PAGE) return
  }
}

async function hasQuarantinedVersion(repository: Repository, name: string): Promise<boolean> {
  if (!hasReviews(repository.record)) return false
  for await (const { review } of repository.versions(name)) if (review?.state === 'held') return true
  return false
}
