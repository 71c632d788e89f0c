/** Notes on a package as a whole, for searches: what its newest listed version says, and which clients can use any of its versions. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { PackageRecords } from '../../protocol/format/repository.js'
import { isObject, parseJson, stringIn, stringsIn } from '../text/json.js'
import { isKind, kindOf, type PackageEntry, readEntry, type VersionKind } from './entry.js'
import { compareVersions } from './version.js'

export interface PackageNotes {
  id: string
  newest: string
  title: string
  authors: string
  description: string
  tags: string[]
  types: string[]
  /** The kinds of listed versions. */
  kinds: VersionKind[]
}

const MAX_DESCRIPTION = 4000

export function readNotes({ meta, versions }: Pick<Package, 'meta' | 'versions'>): PackageNotes | undefined {
  const kept = meta === '' || versions === 0 ? undefined : parseJson(meta, 'A stored entry')
  if (!isObject(kept)) return undefined
  return {
    id: stringIn(kept.id),
    newest: stringIn(kept.newest),
    title: stringIn(kept.title),
    authors: stringIn(kept.authors),
    description: stringIn(kept.description),
    tags: stringsIn(kept.tags),
    types: stringsIn(kept.types),
    kinds: stringsIn(kept.kinds).filter(isKind),
  }
}

export function writeNotes(notes: PackageNotes): string {
  return JSON.stringify(notes)
}

/** The notes after one more version. Unlisted versions are ignored, unless there is no other. */
export function notesAfter(before: PackageNotes | undefined, entry: PackageEntry): PackageNotes {
  const { id, version, listed, tags, packageTypes } = entry
  if (before && !listed) return before
  const kinds = listed ? [...new Set([...(before?.kinds ?? []), kindOf(entry)])] : []
  if (before && before.kinds.length > 0 && (compareVersions(before.newest, version) ?? 0) > 0)
    return { ...before, kinds }
  return {
    id,
    newest: version,
    title: stringIn(entry.title),
    authors: stringIn(entry.authors),
    description: stringIn(entry.description).slice(0, MAX_DESCRIPTION),
    tags,
    types: packageTypes.map(({ name }) => name),
    kinds,
  }
}

/** The step that amends the notes after a change to the versions. `after`: a version's entry after the change; undefined: it is gone. */
export async function notesSteps(
  repository: PackageRecords,
  id: string,
  after: (version: VersionRecord) => string | undefined,
): Promise<Step[]> {
  let notes: PackageNotes | undefined
  for await (const version of repository.versions(id)) {
    const meta = after(version)
    if (meta !== undefined) notes = notesAfter(notes, readEntry(meta))
  }
  return notes ? [{ kind: 'amend', package: id, version: null, meta: writeNotes(notes) }] : []
}
