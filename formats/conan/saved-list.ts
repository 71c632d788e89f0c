/** The list in an archive of `conan cache save`: which folder holds which part of which revision. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { quoted } from '../text/quoted.js'
import { checkRevision, parseReference, type Reference, type Revision } from './reference.js'

export const SAVED_LIST = 'pkglist.json'

export interface SavedFolder {
  path: string
  revision: Revision
  /** The archive that clients get the files in. undefined: they are metadata, and get each file as it is. */
  archive?: 'conan_export' | 'conan_sources' | 'conan_package'
}

export interface SavedList {
  /** Both in the order of their creation. */
  recipes: Revision[]
  binaries: Revision[]
  folders: SavedFolder[]
}

/** Throws `invalid`. */
export function parseSavedList(bytes: Uint8Array): SavedList {
  const list = parseJson(bytes, SAVED_LIST)
  const found: SavedList = { recipes: [], binaries: [], folders: [] }
  for (const [text, recipe] of Object.entries(isObject(list) ? list : {})) {
    const reference = parseReference(text)
    if (!reference) throw notSaved(`${SAVED_LIST} names no recipe: ${quoted(text)}`)
    for (const [id, about] of revisionsIn(recipe)) addRecipe(found, reference, id, about)
  }
  if (found.recipes.length === 0) throw notSaved(`${SAVED_LIST} names no packages`)
  return found
}

export function notSaved(sentence: string): RegistryError {
  return new RegistryError('invalid', `${sentence}. Make the archive with “conan cache save”`, {
    code: 'invalid_archive',
  })
}

function addRecipe(found: SavedList, reference: Reference, recipe: string, about: JsonObject): void {
  const revision = checkRevision({ ...reference, recipe })
  const folder = folderIn(about, 'recipe_folder')
  found.recipes.push(revision)
  found.folders.push(
    { path: `${folder}/e`, revision, archive: 'conan_export' },
    { path: `${folder}/es`, revision, archive: 'conan_sources' },
    { path: `${folder}/d/metadata`, revision },
  )
  for (const [id, binary] of Object.entries(isObject(about.packages) ? about.packages : {}))
    for (const [saved, where] of revisionsIn(binary)) {
      const own = checkRevision({ ...reference, recipe, id, revision: saved })
      found.binaries.push(own)
      found.folders.push({ path: folderIn(where, 'package_folder'), revision: own, archive: 'conan_package' })
      if (where.metadata_folder !== undefined)
        found.folders.push({ path: folderIn(where, 'metadata_folder'), revision: own })
    }
}

/** The oldest comes first. */
function revisionsIn(value: unknown): [string, JsonObject][] {
  const revisions = isObject(value) && isObject(value.revisions) ? value.revisions : {}
  const found = Object.entries(revisions).filter((one): one is [string, JsonObject] => isObject(one[1]))
  return found.sort(([, a], [, b]) => Number(a.timestamp) - Number(b.timestamp))
}

function folderIn(about: JsonObject, field: string): string {
  const folder = about[field]
  if (typeof folder !== 'string' || folder === '') throw notSaved(`${SAVED_LIST} has a revision without ${field}`)
  return folder
}
