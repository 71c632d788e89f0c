/** The index line of a version, stored as it is served: one JSON object without line breaks. Only `yanked` changes after the publish. */
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import type { CrateDraft } from './draft.js'
import { invalidMetadata } from './fields.js'
import type { CargoManifest } from './manifest.js'

/** The fields that the registry itself reads, and all fields as they are. */
export interface IndexLine {
  name: string
  vers: string
  cksum: string
  yanked: boolean
  fields: JsonObject
}

/** In characters. Cargo reads the line into memory each time it resolves dependencies. */
const MAX_LINE = 2 * 1024 * 1024
const MAX_LICENCE = 1000

/** `at`: ISO 8601. Throws `invalid` when the line would be too long. */
export function writeLine(draft: CrateDraft, manifest: CargoManifest, cksum: string, at: string): string {
  const { name, version, dependencies, features, features2 } = draft
  // Cargo before 1.74 does not send the required Rust version, but the crate's Cargo.toml has it.
  const rustVersion = manifest.rustVersion ?? draft.rustVersion
  const links = manifest.links ?? draft.links
  const line = JSON.stringify({
    name,
    vers: version,
    deps: dependencies,
    cksum,
    features,
    yanked: false,
    ...(links === undefined ? {} : { links }),
    ...(rustVersion === undefined ? {} : { rust_version: rustVersion }),
    ...(Object.keys(features2).length === 0 ? {} : { v: 2, features2 }),
    // Cargo ignores this field. Rules need the licence of each version, and the crate's notes have only that of the newest.
    ...(manifest.licence === undefined ? {} : { license: manifest.licence.slice(0, MAX_LICENCE) }),
    pubtime: `${at.slice(0, 'YYYY-MM-DDTHH:MM:SS'.length)}Z`,
  })
  if (line.length > MAX_LINE) throw invalidMetadata(`The index entry is longer than ${MAX_LINE} characters`)
  return line
}

export function readLine(meta: string): IndexLine {
  const fields = parseJson(meta, 'A stored entry')
  const { name, vers, cksum, yanked } = isObject(fields) ? fields : {}
  return {
    name: String(name),
    vers: String(vers),
    cksum: String(cksum),
    yanked: yanked === true,
    fields: isObject(fields) ? fields : {},
  }
}

export function yankedLine({ fields }: IndexLine, yanked: boolean): string {
  return JSON.stringify({ ...fields, yanked })
}
