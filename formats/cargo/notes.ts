/** Notes on a crate as a whole: the spelling of its name, its owners, and the description from its newest version. */
import type { Package } from '../../protocol/contract/records/packages.js'
import { isObject, type JsonObject, parseJson, stringIn, stringsIn } from '../text/json.js'
import type { CrateDescription, CrateDraft } from './draft.js'
import { isNewer } from './version.js'

export interface CrateNotes {
  name: string
  owners: string[]
  /** The highest published version, from which `about` was taken. */
  newest: string
  about: CrateDescription
}

/** Returns undefined when the crate has no versions here. The name and owners of a crate that was removed do not bind a later publisher. */
export function readNotes(entry: Pick<Package, 'meta' | 'versions'> | undefined): CrateNotes | undefined {
  if (entry === undefined || entry.versions === 0 || entry.meta === '') return undefined
  const kept = parseJson(entry.meta, 'A stored entry')
  if (!isObject(kept) || typeof kept.name !== 'string') return undefined
  const { name, owners, newest, about } = kept
  return { name, owners: stringsIn(owners), newest: stringIn(newest), about: readAbout(isObject(about) ? about : {}) }
}

export function writeNotes(notes: CrateNotes): string {
  return JSON.stringify(notes)
}

/** The notes after the draft is published. The first publisher becomes the owner of a new crate. */
export function notesAfter(before: CrateNotes | undefined, draft: CrateDraft, publisher: string): CrateNotes {
  const { name, version, about } = draft
  if (!before) return { name, owners: [publisher], newest: version, about }
  return isNewer(before.newest, version) ? before : { ...before, newest: version, about }
}

function readAbout(about: JsonObject): CrateDescription {
  return {
    description: stringIn(about.description),
    license: stringIn(about.license),
    homepage: stringIn(about.homepage),
    documentation: stringIn(about.documentation),
    repository: stringIn(about.repository),
    keywords: stringsIn(about.keywords),
    categories: stringsIn(about.categories),
  }
}
