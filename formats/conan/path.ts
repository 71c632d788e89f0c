/**
 * The paths of an upstream, which are also those of this registry. Besides files there are documents: lists of revisions, binaries and
 * files, which may change at any time.
 */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { VersionFolder } from '../../protocol/format/growth.js'
import {
  folderOf,
  parseRecipe,
  parseReference,
  parseVersion,
  type Reference,
  revisionFolder,
  textOf,
} from './reference.js'

export interface KnownPath {
  reference: Reference
  recipe: string
  /** Whether the bytes may change. */
  changes: boolean
  isDocument: boolean
}

const PATH = /^([^/]+)\/([^/]+)\/([^/]+)\/([^/]+)\/revisions\/([^/]+)\/(.+)$/
const BINARY = /^packages\/[^/]+\/revisions(?:\/[^/]+\/(.+))?$/

export function parsePath(path: string): KnownPath | undefined {
  const [, name = '', version = '', user = '', channel = '', recipe = '', rest = ''] = PATH.exec(path) ?? []
  const reference = parseReference(textOf({ name, version, user, channel }))
  if (reference?.channel !== channel) return undefined
  const binary = BINARY.exec(rest)
  const inside = binary ? binary[1] : rest
  const isDocument = inside === undefined || inside === 'files' || (!binary && inside === 'search')
  if (!isDocument && !inside?.startsWith('files/')) return undefined
  return { reference, recipe, isDocument, changes: isDocument || isMetadata(inside.slice(6)) }
}

/** Metadata can be added to a published revision and replaced. */
export function isMetadata(file: string): boolean {
  return file.startsWith('metadata/')
}

/** A version has the files of all its revisions, and the revision of a recipe has those of its binaries. */
export function versionFolder({ package: name, version }: VersionKey): VersionFolder | undefined {
  const [reference, listed] = [parseReference(name), parseRecipe(name)?.(version)]
  const folder = reference ? revisionFolder({ reference, ...parseVersion(version) }) : listed && folderOf(listed)
  return folder === undefined
    ? undefined
    : { prefix: `${folder}/`, includes: (path) => parsePath(path)?.isDocument === false }
}
