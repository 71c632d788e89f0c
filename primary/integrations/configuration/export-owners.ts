/**
 * The owners that exports name: export-1, export-2 and so on. Nobody has chosen such a name, so it does not tell one file from another. A
 * pipeline gets a new one with each export, and two teams get the same one if both export before either applies. Such files are told apart by
 * their paths, and by how much of an owner's resources they describe.
 */
import type { BoundSection, StoredResource } from './bound-section.js'
import { claimOn, type ResourceClaim } from './claims.js'

/** An owner that an export has named, compared with the files of this run. */
export interface ExportOwner {
  name: string
  /** The path from which it was last applied. */
  source: string | undefined
  /** The files describe more than half of its resources. Settings that cannot be removed do not count, since every export has them. */
  isMostlyDescribed: boolean
  hasRemovable: boolean
}

export function isExportOwner(owner: unknown): boolean {
  return typeof owner === 'string' && /^export-\d+$/.test(owner)
}

export function unusedExportOwner(owners: ReadonlySet<string>): string {
  let number = 1
  while (owners.has(`export-${number}`)) number++
  return `export-${number}`
}

export function exportOwners(
  claims: ReadonlyMap<string, ResourceClaim>,
  state: ReadonlyMap<BoundSection, readonly StoredResource[]>,
  entries: readonly { section: BoundSection; name: string }[],
): ExportOwner[] {
  const titles = new Set(entries.map(({ section, name }) => section.title(name)))
  const owned = [...state].flatMap(([section, resources]) =>
    resources.flatMap((stored) => {
      const claim = claimOn(claims, section.declared.name, stored)
      return claim && isExportOwner(claim.owner) ? { claim, section } : []
    }),
  )
  return [...Map.groupBy(owned, ({ claim }) => claim.owner)].map(([name, all]) => {
    const removable = all.filter(({ section }) => section.declared.remove)
    const described = removable.filter(({ claim, section }) => titles.has(section.title(claim.name)))
    const isMostlyDescribed = removable.length === 0 || described.length > removable.length / 2
    return { name, source: all[0]?.claim.source, isMostlyDescribed, hasRemovable: removable.length > 0 }
  })
}
