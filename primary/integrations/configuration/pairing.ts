/** Finds the stored resource that each entry describes, and the names that lead nowhere. */
import type { FieldValues } from '../../../protocol/rest/resources/section.js'
import { nearest } from '../../../protocol/runtime/nearest.js'
import { type BoundSection, isSameValue, type StoredResource } from './bound-section.js'
import type { FileEntry, StoredState } from './entries.js'

/** Among resources of one name, such as two grants to a user, an entry gets one that equals it, or else one that `isOwn`. */
export function pair(
  entries: readonly FileEntry[],
  state: StoredState,
  isOwn: (section: BoundSection, stored: StoredResource) => boolean,
): Map<FileEntry, StoredResource> {
  const free = new Map<string, StoredResource[]>()
  for (const [section, resources] of state)
    for (const stored of resources) {
      const title = section.title(stored.name)
      const others = free.get(title) ?? []
      const isFirst = others.length > 0 && isOwn(section, stored)
      free.set(title, isFirst ? [stored, ...others] : [...others, stored])
    }
  const pairs = new Map<FileEntry, StoredResource>()
  for (const fits of [isEqual, () => true])
    for (const entry of entries.filter((one) => !pairs.has(one))) {
      const candidates = free.get(entry.section.title(entry.name)) ?? []
      const found = candidates.find((stored) => fits(entry, stored))
      if (!found) continue
      pairs.set(entry, found)
      candidates.splice(candidates.indexOf(found), 1)
    }
  return pairs
}

interface UnknownMention {
  title: string
  /** Searches for a similar name that exists. */
  meant: () => string | undefined
}

/** Returns a function that lists what a resource mentions and the state lacks. Patterns need not match anything. */
export function unknownMentions(
  state: StoredState,
): (section: BoundSection, resource: FieldValues) => UnknownMention[] {
  const known = new Map(
    [...state].map(([section, all]) => [
      section.declared.name,
      { section, names: new Set(all.map(({ name }) => name)) },
    ]),
  )
  return ({ declared }, resource) =>
    (declared.mentions?.(resource) ?? []).flatMap(([within, name]) => {
      const other = known.get(within)
      const isUnknown = typeof name === 'string' && !name.includes('*') && other?.names.has(name) === false
      return isUnknown ? { title: other.section.title(name), meant: () => nearest(name, [...other.names]) } : []
    })
}

function isEqual({ values }: FileEntry, stored: StoredResource): boolean {
  return Object.entries(values).every(([field, value]) => isSameValue(value, stored.values[field]))
}
