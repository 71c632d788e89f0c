/**
 * Names and versions of collections, and the paths of their archives. ansible-galaxy saves a download under the last segment of its address,
 * so that is the file name which `collection build` chooses: acme.tools/acme-tools-1.2.0.tar.gz.
 */
import type { VersionKey } from '../../protocol/contract/records/packages.js'

/**
 * A namespace, or the name of a collection in it. Both are Python identifiers, so they contain no dot and no hyphen. Galaxy and hosted
 * repositories accept only lowercase names, but the client and some upstreams allow capital letters.
 */
export const NAME_PART = /[A-Za-z_][A-Za-z0-9_]{0,63}/
export const VERSION_CHARACTERS = /[0-9][0-9A-Za-z.+-]{0,99}/

const NAME = new RegExp(`^${NAME_PART.source}\\.${NAME_PART.source}$`)
const NUMBER = '(?:0|[1-9][0-9]{0,14})'
const VERSION = new RegExp(`^${NUMBER}\\.${NUMBER}\\.${NUMBER}(?:-([0-9A-Za-z.-]+))?(?:\\+([0-9A-Za-z.-]+))?$`)
const MAX_VERSION = 100

/** Whether the text is a full name, such as `acme.tools`. */
export function isName(text: string): boolean {
  return NAME.test(text)
}

/** Whether the text follows Semantic Versioning 2.0.0. One version that does not makes the client fail for the whole collection. */
export function isVersion(text: string): boolean {
  const match = text.length <= MAX_VERSION ? VERSION.exec(text) : null
  if (!match) return false
  const [prerelease = [], build = []] = match.slice(1).map((labels) => labels?.split('.'))
  return ![...prerelease, ...build].includes('') && !prerelease.some((label) => /^0\d+$/.test(label))
}

export function archiveName(name: string, version: string): string {
  return `${name.replace('.', '-')}-${version}.tar.gz`
}

export function archivePath(name: string, version: string): string {
  return `${name}/${archiveName(name, version)}`
}

/** undefined: no archive has such a path. */
export function parseArchivePath(path: string): VersionKey | undefined {
  const [name = ''] = path.split('/', 1)
  const version = path.slice(2 * name.length + 2, -'.tar.gz'.length)
  return isName(name) && isVersion(version) && archivePath(name, version) === path
    ? { package: name, version }
    : undefined
}

/** Only remote repositories have this file (description.ts). */
export function descriptionPath(name: string, version: string): string {
  return archivePath(name, version).replace(/tar\.gz$/, 'json')
}

export function parseDescriptionPath(path: string): VersionKey | undefined {
  return path.endsWith('.json') ? parseArchivePath(path.replace(/json$/, 'tar.gz')) : undefined
}

/** The path of a collection's document below the folder of the API's version 3. */
export function collectionPath(name: string): string {
  return `collections/${name.replace('.', '/')}/`
}
