/**
 * Names of packages, and the paths of their archives. Composer trusts its cache for an address without a checksum, and lock files outlive
 * the head of a branch, so those archives are named after their reference.
 *
 *     acme/log/1.2.0/acme-log-1.2.0.zip      a release with a checksum
 *     acme/log/1.2.0/3f2a….zip               a release that a forge packs
 *     acme/log/dev-fix~dates/3f2a….zip       a build of the branch fix/dates
 *     acme/log/1.2.0/3f2a….file/log.phar     a single file, which Composer installs under the last segment of its address
 */
import { createHash } from 'node:crypto'
import { canonicalVersion, isBranch } from './version.js'

export interface ComposerDist {
  type: string
  /** Usually a commit; may be ''. */
  reference: string
  /** SHA-1; may be ''. */
  shasum: string
  /** Only with one of the `SINGLE_FILE_TYPES`. */
  fileName?: string
}

export const ARCHIVE_TYPES = ['zip', 'tar', 'xz', 'rar', 'phar']
export const SINGLE_FILE_TYPES = ['file', 'gzip']
/** Composer does not decode the name, so it must need no encoding. */
export const FILE_NAME = /^\.?[\w@][\w.+@~=,()-]{0,199}$/

const NAME = /^[a-z0-9]+(?:[_.-][a-z0-9]+)*\/[a-z0-9]+(?:(?:[_.]|--?)[a-z0-9]+)*$/
/** Upstreams have packages from before Composer checked names. */
const OLD_NAME = /^[a-z0-9_-][a-z0-9_.-]*\/[a-z0-9_-][a-z0-9_.-]*$/
const MAX_NAME = 150

export function isName(text: string): boolean {
  return text.length <= MAX_NAME && OLD_NAME.test(text)
}

export function isNewName(text: string): boolean {
  return isName(text) && NAME.test(text) && !text.endsWith('.json')
}

export function isCommit(text: string): boolean {
  return /^[0-9a-f]{7,64}$/.test(text)
}

export function isWholeCommit(text: string): boolean {
  return isCommit(text) && (text.length === 40 || text.length === 64)
}

/** `version`: in its canonical spelling, as in the functions below. */
export function recordedVersion(version: string, dist: ComposerDist | undefined): string {
  return dist && isBranch(version) ? `${version}#${buildOf(dist)}` : version
}

export function archivePath(name: string, version: string, dist: ComposerDist): string {
  const isPlain = !isBranch(version) && (dist.shasum !== '' || dist.reference === '')
  const path = isPlain
    ? plainPath(name, version, dist.type)
    : `${name}/${folderOf(version)}/${buildOf(dist)}.${dist.type}`
  return dist.fileName === undefined ? path : `${path}/${dist.fileName}`
}

export function plainPath(name: string, version: string, type = 'zip'): string {
  return `${name}/${folderOf(version)}/${name.replace('/', '-')}-${folderOf(version)}.${type}`
}

/** undefined: no archive has such a path. `stem`: the name of the file without its ending. */
export function parseArchivePath(path: string): { name: string; version: string; stem: string } | undefined {
  const [, name = '', folder = '', stem = '', type = '', fileName] =
    /^([^/]+\/[^/]+)\/([^/]+)\/([^/]+)\.(\w{2,4})(\/[^/]+)?$/.exec(path) ?? []
  const types = fileName === undefined ? ARCHIVE_TYPES : SINGLE_FILE_TYPES
  const version = canonicalVersion(folder.replaceAll('~', '/'))
  return isName(name) && version !== undefined && types.includes(type) ? { name, version, stem } : undefined
}

/** Lock files keep the addresses of Gitea (`/files/…`), Artifactory (`/direct-dists/…`) and Nexus, with versions as they were written. */
export function ownPath(path: string): string {
  if (!path.endsWith('.zip') || /\.(?:file|gzip)\/[^/]+$/.test(path)) return path
  const found = parseArchivePath(path.slice(1)) ?? parseArchivePath(path.replace(/^\/(?:files|direct-dists)\//, ''))
  return found && !isCommit(found.stem) ? `/${plainPath(found.name, found.version)}` : path
}

/** Git allows no tilde in the name of a branch. */
function folderOf(version: string): string {
  return version.replaceAll('/', '~')
}

function buildOf({ reference, shasum }: ComposerDist): string {
  return isCommit(reference) ? reference : shasum || createHash('sha1').update(reference).digest('hex')
}
