/** Finds the stored resource that each entry describes, and the names that lead nowhere. */
import type { FieldValues } from '../../../protocol/rest/resources/section.js'
import { nearest } from '../../../protocol/runtime/nearest.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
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
  for (const [{ declared }, all] of state)
    if (declared.namedAs) for (const { name } of all) known.get(declared.namedAs)?.names.add(name)
  return ({ declared }, resource) =>
    (declared.mentions?.(resource) ?? []).flatMap(([within, name]) => {
      const other = known.get(within)
      const isUnknown = typeof name === 'string' && !name.includes('*') && other?.names.has(name) === false
      return isUnknown ? { title: other.section.title(name), meant: () => nearest(name, [...other.names]) } : []
    })
}

/** The search for a similar name reads the whole section, so it is made only for the last entries, which tend to be the newest. */
const MOST_SEARCHES = 20

/**
 * Lists the entries with `absent: true` that match nothing. They may have done their work, or be mistyped, so those come first that resemble
 * a resource which the files do not describe. A grant on a path resembles one on the whole repository.
 */
export async function unmatchedAbsences(
  absent: readonly FileEntry[],
  state: StoredState,
  described: ReadonlySet<StoredResource>,
): Promise<string[]> {
  const listed = new Set(absent.map(({ section, name }) => section.title(name)))
  const [doubtful, plain]: [string[], string[]] = [[], []]
  for (const [section, entries] of Map.groupBy(absent, (entry) => entry.section)) {
    const resources = state.get(section) ?? []
    const names = new Set(resources.map(({ name }) => name))
    const others = resources.flatMap((one) =>
      described.has(one) || listed.has(section.title(one.name)) ? [] : one.name,
    )
    const unmatched = entries.filter(({ name }) => !names.has(name))
    for (const [index, { name }] of unmatched.entries()) {
      if (pace.isDue) await pace.rest()
      const meant = index < unmatched.length - MOST_SEARCHES ? undefined : similarTo(name, others)
      if (meant === undefined) plain.push(section.title(name))
      else doubtful.push(`${section.title(name)} (but the ${section.title(meant)} exists)`)
    }
  }
  return [...doubtful, ...plain]
}

/** The names of grants and rules are several words, of which only one may be mistyped. */
function similarTo(name: string, names: readonly string[]): string | undefined {
  const words = name.split(' ')
  const differsInOneWord = (other: string) => {
    const theirs = other.split(' ')
    const [word, ...more] = theirs.filter((one, i) => one !== words[i])
    if (word === undefined || more.length > 0 || theirs.length !== words.length) return false
    return nearest(words.find((one, i) => one !== theirs[i]) ?? '', [word]) !== undefined
  }
  return names.find((other) => other.startsWith(`${name}/`)) ?? nearest(name, names.filter(differsInOneWord))
}

function isEqual({ values }: FileEntry, stored: StoredResource): boolean {
  return Object.entries(values).every(([field, value]) => isSameValue(value, stored.values[field]))
}
