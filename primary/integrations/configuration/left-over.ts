/** Finds the rights that a file has described, describes no longer, and cannot prune. They go on giving access, so every run tells of them. */
import type { StoredResource } from './bound-section.js'
import { claimOn, type ResourceClaim } from './claims.js'
import type { StoredState } from './entries.js'
import { ABSENT, type Ownership, type SectionResource } from './ownership.js'

export const KEEP_OUTSIDE = 'To keep it outside the file, apply it once with "adopt: false"'

export function givesAccess({ section, stored }: SectionResource): boolean {
  return stored !== undefined && section.declared.givesAccess?.(stored.values) === true
}

/** Maps each right without an owner to the void claim whose resource it has replaced, under the same name or under the same id. */
export function supersededClaims(
  claims: ReadonlyMap<string, ResourceClaim>,
  state: StoredState,
): Map<StoredResource, ResourceClaim> {
  const superseded = new Map<StoredResource, ResourceClaim>()
  const bySection = Map.groupBy(claims.values(), ({ section }) => section)
  for (const [section, resources] of state) {
    const { name } = section.declared
    const live = new Set(resources.map((stored) => claimOn(claims, name, stored)))
    const gone = bySection.get(name)?.filter((claim) => !live.has(claim) && claim.instance !== ABSENT) ?? []
    const byName = new Map(gone.map((claim) => [claim.name, claim]))
    const byId = new Map<unknown, ResourceClaim>(gone.map((claim) => [claim.instance, claim]))
    for (const stored of gone.length > 0 ? resources : []) {
      const claim = byName.get(stored.name) ?? byId.get(stored.values.id)
      if (claim && givesAccess({ section, stored }) && !claimOn(claims, name, stored)) superseded.set(stored, claim)
    }
  }
  return superseded
}

/** For a resource that the files neither describe nor own: why it is left over, and what to do. undefined: it is not their concern. */
export function whyLeftOver(
  resource: SectionResource,
  ownership: Ownership,
  superseded: ResourceClaim | undefined,
): string | undefined {
  if (!givesAccess(resource)) return undefined
  const claim = ownership.claimOn(resource)
  if (claim && ownership.hasWanted(claim))
    return `because it belongs to ${claim.owner}. Remove it there, or describe it with "absent: true" and apply with --take-over. ${KEEP_OUTSIDE}`
  if (superseded && !superseded.mayStay && ownership.isCalled(superseded.owner))
    return `because somebody has changed it or made it again by hand. To remove it, describe it with "absent: true". ${KEEP_OUTSIDE}`
  return undefined
}
