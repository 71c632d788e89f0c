/**
 * References such as `zlib/1.3.1` and `zlib/1.3.1@corp/stable`, and the records and paths that belong to them:
 *
 *     package zlib                  versions 1.3.1, …     what exists, without files
 *     package zlib/1.3.1            versions RREV         the revisions of a recipe
 *                                   RREV:ID#PREV          the revisions of its binaries
 *     package zlib/1.3.1#uploads    the same versions     files whose manifest has not arrived
 *
 *     zlib/1.3.1/_/_/revisions/RREV/files/conanfile.py
 *     zlib/1.3.1/_/_/revisions/RREV/packages/ID/revisions/PREV/files/conan_package.tgz
 *
 * A reference with a user is a package of its own: `zlib/corp/stable` lists the versions of `zlib/*@corp/stable`.
 */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** `user` and `channel` are '_' if the reference has none, as in URLs. */
export interface Reference {
  name: string
  version: string
  user: string
  channel: string
}

/** A revision of a recipe, or of one of its binaries. */
export interface Revision {
  reference: Reference
  recipe: string
  binary?: { id: string; revision: string }
}

/** The parameters of a route, by the names in its pattern. */
export type ReferenceParams = Reference
export type RecipeParams = ReferenceParams & { recipe: string }
export type BinaryParams = RecipeParams & { id: string }

const FIELD = /^[A-Za-z0-9_][A-Za-z0-9_+.-]{0,100}$/
const REVISION = /^[A-Za-z0-9_][A-Za-z0-9_+.-]{0,99}$/
const UPLOADS = '#uploads'
const NONE = '_'

/** Throws `invalid` in the words of the client. */
export function checkReference({ name, version, user, channel }: ReferenceParams): Reference {
  for (const [what, text] of Object.entries({ name, version, user, channel }))
    if (!FIELD.test(text)) throw invalid(`Invalid package ${what} '${text.slice(0, 150)}'`)
  if (name === NONE || version === NONE) throw invalid('A package needs a name and a version')
  if (user === NONE && channel !== NONE) throw invalid(`The channel '${channel}' needs a user`)
  return { name, version, user, channel }
}

/** Throws `invalid`. */
export function checkRevision(params: RecipeParams & { id?: string; revision?: string }): Revision {
  const reference = checkReference(params)
  const { recipe, id, revision } = params
  for (const text of [recipe, id, revision])
    if (text !== undefined && !REVISION.test(text)) throw invalid(`Invalid revision '${text.slice(0, 150)}'`)
  return id === undefined || revision === undefined
    ? { reference, recipe }
    : { reference, recipe, binary: { id, revision } }
}

/** The form that people write; also the name of the package with the revisions. */
export function textOf({ name, version, user, channel }: Reference): string {
  const owner = user === NONE ? '' : channel === NONE ? `@${user}` : `@${user}/${channel}`
  return `${name}/${version}${owner}`
}

/** The reverse of `textOf`; undefined for anything else. */
export function parseReference(text: string): Reference | undefined {
  const [, name = '', version = '', user = NONE, channel = NONE] =
    /^([^/@]+)\/([^/@]+)(?:@([^/@]+)(?:\/([^/@]+))?)?$/.exec(text) ?? []
  const isOne = [name, version, user, channel].every((field) => FIELD.test(field)) && version !== NONE
  return isOne ? { name, version, user, channel } : undefined
}

/** What the reference is a version of. */
export function recipeOf({ name, version, user, channel }: Reference): VersionKey {
  return { package: user === NONE ? name : `${name}/${user}/${channel}`, version }
}

/** The references that the versions of such a package stand for; undefined for the name of another package. */
export function parseRecipe(packageName: string): ((version: string) => Reference) | undefined {
  const [name = '', user = NONE, channel = NONE, ...more] = packageName.split('/')
  const hasOwner = packageName.includes('/')
  const isOne = more.length === 0 && [name, user, channel].every((field) => FIELD.test(field))
  if (!isOne || (hasOwner && (user === NONE || packageName.split('/').length !== 3))) return undefined
  return (version) => ({ name, version, user, channel })
}

export function versionOf({ recipe, binary }: Pick<Revision, 'recipe' | 'binary'>): string {
  return binary ? `${recipe}:${binary.id}#${binary.revision}` : recipe
}

export function parseVersion(version: string): Pick<Revision, 'recipe' | 'binary'> {
  const [, recipe = version, id, revision] = /^([^:]+):([^#]+)#(.+)$/.exec(version) ?? []
  return id === undefined || revision === undefined ? { recipe } : { recipe, binary: { id, revision } }
}

/** The form that the client uses in messages. */
export function labelOf({ reference, ...revision }: Revision): string {
  return `${textOf(reference)}#${versionOf(revision)}`
}

/** The prefix of the paths of a reference. */
export function folderOf({ name, version, user, channel }: Reference): string {
  return `${name}/${version}/${user}/${channel}`
}

export function revisionFolder({ reference, recipe, binary }: Revision): string {
  const folder = `${folderOf(reference)}/revisions/${recipe}`
  return binary ? `${folder}/packages/${binary.id}/revisions/${binary.revision}` : folder
}

export function filePath(revision: Revision, file: string): string {
  return `${revisionFolder(revision)}/files/${file}`
}

/** The package with the files of a reference that wait for their manifest. */
export function uploadsOf(reference: Reference): string {
  return textOf(reference) + UPLOADS
}

/** The reference whose uploads a package holds. */
export function uploadedTo(packageName: string): Reference | undefined {
  return packageName.endsWith(UPLOADS) ? parseReference(packageName.slice(0, -UPLOADS.length)) : undefined
}

/** The prefix of all paths of a package. */
export function pathOfPackage(packageName: string): string {
  const reference = uploadedTo(packageName) ?? parseReference(packageName)
  return reference ? `${folderOf(reference)}/` : `${packageName.split('/', 1)[0]}/`
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_reference' })
}
