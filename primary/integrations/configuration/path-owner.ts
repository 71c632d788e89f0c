/**
 * Files without an owner own their resources under their path. Different files can have the same path, as in containers, so a run compares
 * what the path owns with what its files describe.
 */
import type { BoundSection, StoredResource } from './bound-section.js'
import { claimOn, type ResourceClaim } from './claims.js'

/** The removable resources that the path of a run owns. */
export interface PathOwner {
  /** The number of those that the files describe. */
  described: number
  /** The titles of the others. */
  undescribed: readonly string[]
}

/** undefined: the source is no path, but a name that a caller of REST has chosen. */
export function pathOwner(
  source: string,
  claims: ReadonlyMap<string, ResourceClaim>,
  state: ReadonlyMap<BoundSection, readonly StoredResource[]>,
  entries: readonly { section: BoundSection; name: string }[],
): PathOwner | undefined {
  if (!/^(?:[a-z]:)?[/\\]/i.test(source)) return undefined
  const titles = new Set(entries.map(({ section, name }) => section.title(name)))
  const owned = [...state].flatMap(([section, resources]) =>
    resources
      .filter((stored) => section.declared.remove && claimOn(claims, section.declared.name, stored)?.owner === source)
      .map(({ name }) => section.title(name)),
  )
  const undescribed = owned.filter((title) => !titles.has(title))
  return { described: owned.length - undescribed.length, undescribed }
}
