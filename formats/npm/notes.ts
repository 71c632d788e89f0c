/**
 * Notes on a package as a whole: the parts of a packument that belong to no version. All other top-level fields come from the version
 * tagged `latest`, or from the upstream.
 */

import type { Package } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'

export interface Person {
  name: string
  email?: string
}

export interface PackageNotes {
  maintainers: Person[]
  /** The names of users who starred the package (`npm star`). */
  users: string[]
  description: string
  keywords: string[]
  readme: string
  readmeFilename: string
  /** The top-level fields of an upstream's packument, as it sent them. */
  ofUpstream?: JsonObject
}

const MAX_README = 64 * 1024
const MAX_DESCRIPTION = 1000
const MAX_KEYWORDS = 50
const MAX_MAINTAINERS = 200

export function readNotes(entry: Pick<Package, 'meta'> | undefined): PackageNotes {
  const kept = entry === undefined || entry.meta === '' ? {} : parseJson(entry.meta, 'A stored entry')
  const { maintainers, users, description, keywords, readme, readmeFilename, ofUpstream } = isObject(kept) ? kept : {}
  return {
    maintainers: people(maintainers),
    users: texts(users),
    description: text(description),
    keywords: texts(keywords),
    readme: text(readme),
    readmeFilename: text(readmeFilename),
    ...(isObject(ofUpstream) && { ofUpstream }),
  }
}

export function writeNotes(notes: PackageNotes): string {
  return JSON.stringify(notes)
}

/** The notes that a newly published version changes. */
export function notesOf(
  entry: JsonObject,
  readme: { filename: string; text: string },
): Pick<PackageNotes, 'description' | 'keywords' | 'readme' | 'readmeFilename'> {
  return {
    description: text(entry.description).slice(0, MAX_DESCRIPTION),
    keywords: texts(entry.keywords).slice(0, MAX_KEYWORDS),
    readme: readme.text.slice(0, MAX_README),
    readmeFilename: readme.filename.slice(0, 255),
  }
}

/** Parses the list of maintainers that a client sent. Throws `invalid`. */
export function parseMaintainers(value: unknown): Person[] {
  const found = people(value)
  if (!Array.isArray(value) || found.length !== value.length || found.length === 0 || found.length > MAX_MAINTAINERS)
    throw new RegistryError(
      'invalid',
      `"maintainers" is a list of 1 to ${MAX_MAINTAINERS} objects with "name" and "email"`,
    )
  return found
}

export function text(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

function texts(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((one) => typeof one === 'string') : []
}

function people(value: unknown): Person[] {
  return Array.isArray(value) ? value.map(person).filter((one) => one !== undefined) : []
}

function person(value: unknown): Person | undefined {
  if (!isObject(value) || typeof value.name !== 'string' || value.name === '' || value.name.length > 200)
    return undefined
  const { name, email } = value
  return typeof email === 'string' && email.length <= 320 ? { name, email } : { name }
}
