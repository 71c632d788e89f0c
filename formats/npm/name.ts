/**
 * The names of packages, tags and versions, and the paths derived from them. The rules for reading are looser than those for publishing,
 * because packages that predate today's rules keep their names.
 */

import semver from 'semver'
import type { Package } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/**
 * Matches the name of a package in a route: one segment, or two when the first begins with '@'. Names cannot begin with '-', which is
 * reserved for the registry's own routes.
 */
export const NAME = /@[^/]+\/[^/]+|[^/@-][^/]*/

/** Applies to new packages; old ones may have longer names. */
const MAX_NEW_NAME = 214
const MAX_NAME = 512
const MAX_TAG = 128
/** In bytes. The disk of every client can hold a file name of this length. */
const MAX_FILE = 255
const READABLE = /^(?:@[A-Za-z0-9~'!()*_.-]+\/)?[A-Za-z0-9~'!()*_.-]+$/
const NEW = /^(?:@[\w.-]+\/)?[\w.-]+$/
/** validate-npm-package-name refuses these names, because they have another meaning as a folder or file. */
const TAKEN = new Set(['node_modules', 'favicon.ico'])

/** Throws `invalid` for a name that no package can have. */
export function checkName(name: string): void {
  if (name.length > MAX_NAME || !READABLE.test(name))
    throw invalid(`${JSON.stringify(name.slice(0, 100))} is not a package name`)
}

/**
 * Throws `invalid` for a name that a new package may not have, by the rules of validate-npm-package-name. Capital letters and the names
 * of Node's own modules are allowed, because copies and forks of old packages, such as JSONStream and buffer, keep their names.
 */
export function checkNewName(name: string): void {
  checkName(name)
  if (name.length > MAX_NEW_NAME) throw invalid(`A package name has at most ${MAX_NEW_NAME} characters`)
  if (!NEW.test(name))
    throw invalid(
      `${name} is not a name for a new package: only letters, digits, ".", "_" and "-", with a scope or without`,
    )
  const bare = unscoped(name)
  if (/^[._-]/.test(name) || bare.startsWith('.') || name.startsWith('@.'))
    throw invalid(`${name} is not a package name: it begins with ".", "_" or "-"`)
  if (TAKEN.has(name.toLowerCase())) throw invalid(`${name} is not a package name`)
}

/** '@scope/name' → 'name'. */
export function unscoped(name: string): string {
  return name.slice(name.indexOf('/') + 1)
}

/** Throws `invalid` unless the value is a version in canonical spelling. */
export function checkVersion(version: unknown): asserts version is string {
  if (typeof version !== 'string' || version.length > 256)
    throw invalid('A version is a text of at most 256 characters')
  const canonical = semver.valid(version)
  if (canonical === null) throw invalid(`${JSON.stringify(version)} is not a semantic version`)
  // Versions that differ only in build metadata are equal, so 1.0.0+a and 1.0.0 would be one version with two tarballs.
  if (canonical !== version) throw invalid(`${JSON.stringify(version)} must be written ${canonical}`)
}

/**
 * The spelling of a version in records. Old packages and other registries have versions such as 'v1.0.0' and '1.0.0beta', which clients take
 * for 1.0.0 and 1.0.0-beta. Build metadata is kept. undefined: the text is no version.
 */
export function recordedVersion(text: string): string | undefined {
  const parsed = semver.parse(text, { loose: true })
  const version = parsed && (parsed.build.length === 0 ? parsed.version : `${parsed.version}+${parsed.build.join('.')}`)
  return version && semver.valid(version) ? version : undefined
}

/** Throws `invalid`. A tag that looks like a version range would make installs ambiguous. */
export function checkTag(tag: string): void {
  if (tag === 'latest') return
  if (tag.length === 0 || tag.length > MAX_TAG || encodeURIComponent(tag) !== tag || tag === '__proto__')
    throw invalid(`${JSON.stringify(tag.slice(0, MAX_TAG))} is not a tag name`)
  if (semver.validRange(tag) !== null) throw invalid(`${tag} is not a tag name: it is a version range`)
}

export function tarballPath(name: string, version: string): string {
  return `${name}/-/${unscoped(name)}-${version}.tgz`
}

export function bundlePath(name: string, version: string): string {
  return `${name}/-/${unscoped(name)}-${version}.sigstore`
}

/** Throws `invalid` when the name of the tarball is too long for the disks of some clients. */
export function checkFileName(name: string, version: string): void {
  const file = `${unscoped(name)}-${version}.tgz`
  if (file.length > MAX_FILE) throw invalid(`The file name ${file.slice(0, 60)}… is longer than ${MAX_FILE} bytes`)
}

/**
 * The version in the name of an attachment or file. npm includes the scope in the name of an attachment; other clients do not. Returns
 * undefined when the name does not belong to this package.
 */
export function versionOfFile(name: string, file: string, extension: 'tgz' | 'sigstore'): string | undefined {
  const ending = `.${extension}`
  const beginning = [`${name}-`, `${unscoped(name)}-`].find((one) => file.startsWith(one))
  if (beginning === undefined || !file.endsWith(ending) || file.length <= beginning.length + ending.length)
    return undefined
  return file.slice(beginning.length, -ending.length)
}

/** The highest version. Every stable version counts as newer than every prerelease. */
export function highest(versions: Iterable<string>): string | undefined {
  let best: string | undefined
  for (const version of versions) if (best === undefined || isNewer(version, best)) best = version
  return best
}

function isNewer(version: string, than: string): boolean {
  const [a, b] = [semver.prerelease(version) === null, semver.prerelease(than) === null]
  return a === b ? semver.compare(version, than) > 0 : a
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence)
}

/** `_rev`, the name that CouchDB gives to the value for optimistic locking. Here it is the number of the package's newest change. */
export function revisionOf(last: number): string {
  return `${last}-0`
}

/** Throws `conflict` unless the client has seen the newest change. */
export function checkRevision(entry: Package, revision: unknown): void {
  if (revision !== revisionOf(entry.last))
    throw new RegistryError('conflict', `${entry.name} was changed meanwhile; read it again and retry`, {
      code: 'stale_revision',
    })
}
