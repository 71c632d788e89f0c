/** Names of packages and files. Only what rpmbuild accepts gets in, and paths that clients request without encoding anything. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkPath } from '../generic/path.js'

/** The folder of the indexes. */
export const INDEXES = 'repodata'
/** Where packages go whose path the client does not choose. */
const PACKAGES = 'Packages'
const MAX_NAME = 200

export function isName(text: string): boolean {
  return text.length <= MAX_NAME && /^[A-Za-z0-9_][\w.+-]*$/.test(text)
}

/** Whether the text can be the version or the release. */
export function isPartOfVersion(text: string): boolean {
  return text.length <= MAX_NAME && /^[\w.+~^]+$/.test(text)
}

export function pathOf({
  name,
  version,
  release,
  arch,
}: Record<'name' | 'version' | 'release' | 'arch', string>): string {
  return `${PACKAGES}/${name}-${version}-${release}.${arch}.rpm`
}

/** The name and version in a file name, as clients see it; the epoch is not part of it. */
export function parseFileName(path: string): { name: string; version: string } | undefined {
  const [, name, version] = /(?:^|\/)([^/]+)-([^-/]+-[^-/]+\.[^-./]+)\.rpm$/.exec(path) ?? []
  return name !== undefined && version !== undefined && isName(name) ? { name, version } : undefined
}

/** A package's architecture, with which its version ends, and its folder, by which people keep distributions apart. */
export function places({ version, files }: Manifest): string[] {
  const architecture = version.slice(version.lastIndexOf('.') + 1)
  return files.slice(0, 1).map(({ path }) => path.slice(0, path.lastIndexOf('/') + 1) + architecture)
}

/** Throws `invalid` unless a package may be stored under the path. */
export function checkPackagePath(path: string): void {
  checkPath(path)
  if (!/\.rpm$/.test(path))
    throw invalidPath('Packages have names that end with .rpm; group, module and update files go into repodata/')
  if (path.startsWith(`${INDEXES}/`)) throw invalidPath(`The folder ${INDEXES}/ is for indexes, not for packages`)
  if (!/^[\w.+~^/-]+$/.test(path))
    throw invalidPath('Some clients request paths unencoded: use letters, digits and the characters . _ + - ~ ^ only')
}

function invalidPath(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_path' })
}

/** Packages never change, nor do indexes whose names begin with a digest. Everything else may. */
export function isMutable(path: string): boolean {
  return !/\.d?rpm$/.test(path) && !/(?:^|\/)repodata\/[0-9a-f]{32,128}-[^/]+$/.test(path)
}
