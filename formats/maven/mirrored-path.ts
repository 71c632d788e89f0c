/**
 * What a path of an upstream is. Upstreams have more than the layouts that uploads must keep to: builds that are named after a commit, ids
 * with odd letters, patterns of Ivy that somebody made up. Any safe path is fetched, and judged by the coordinates that it seems to have.
 * Checksum files and the metadata of artifacts are never fetched for a client, because they are made here.
 */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkPath } from '../generic/path.js'
import { isLikeVersion, listedFolder, packageOfFolder } from './ivy-layout.js'
import {
  artifactAt,
  artifactsAround,
  checksumOf,
  isAboutRepository,
  isSnapshot,
  METADATA,
  metadataFolder,
  packageAt,
  snapshotAt,
  UNSAFE,
} from './layout.js'

/** The package and version of a path that is stored as a file. A file without coordinates is a package of its own. */
export function ownerOf(path: string): VersionKey | undefined {
  if (isAboutRepository(path)) return { package: path, version: '' }
  if (checksumOf(path)) return undefined
  const folder = metadataFolder(path)
  if (folder === undefined) return artifactAt(path) ?? (isFetched(path) ? likelyOwner(path) : undefined)
  const snapshot = snapshotAt(folder)
  return snapshot && { package: packageAt(snapshot.folder), version: snapshot.base }
}

/**
 * True when the content at a path can change: files about the repository as a whole, the metadata of a snapshot, its newest build under the
 * name without a build, and files outside of the layouts that seem to belong to no release.
 */
export function isMoving(path: string): boolean {
  // Each request asks this, and most of them for a file in the folder of a release.
  const [, , folder] = path.split('/').slice(-4, -1)
  if (isLikeVersion(folder ?? '') && !path.includes('SNAPSHOT')) return false
  const version = ownerOf(path)?.version
  return version !== undefined && (isSnapshot(version) || !(isLikeVersion(version) || artifactAt(path)))
}

/** A path outside of the layouts may name a package with any of its beginnings. */
export function mentionedIn(path: string): string[] {
  const isKnown = checksumOf(path) || metadataFolder(path) !== undefined || artifactAt(path)
  return isKnown ? [] : namesAlong(path.split('/'))
}

/** The packages whose names an upstream would learn from a request for the versions of this one. */
export function namesAround(name: string): string[] {
  return listedFolder(name) ? namesAlong(name.split('/').slice(0, -2)) : artifactsAround(name)
}

/** Whether the path is that of a folder which may hold the versions of a package. */
export function isModuleFolder(path: string): boolean {
  return packageOfFolder(path) !== undefined && isSafePath(path.slice(0, -1))
}

function isSafePath(path: string): boolean {
  try {
    checkPath(path, { devices: true })
    return !UNSAFE.test(path)
  } catch (error) {
    if (error instanceof RegistryError) return false
    throw error
  }
}

/** An upstream's signature of its metadata would not fit the metadata that is made here. */
function isFetched(path: string): boolean {
  return isSafePath(path) && !path.includes(METADATA)
}

function likelyOwner(path: string): VersionKey {
  const folders = path.split('/')
  const file = folders.pop() ?? ''
  const inFolder = (at: number) => ({ package: nameIn(folders.slice(0, at)), version: folders[at] })
  const likely = [
    inFolder(folders.findLastIndex(isLikeVersion)),
    { package: nameIn(folders), version: versionIn(file) },
    inFolder(folders.length - 1),
  ].find((one): one is VersionKey => one.package !== undefined && one.version !== undefined)
  return likely ?? { package: path, version: '' }
}

function namesAlong(segments: readonly string[]): string[] {
  return segments.flatMap((_, at) => nameIn(segments.slice(0, at + 1)) ?? [])
}

function nameIn(folders: readonly string[]): string | undefined {
  return packageOfFolder(`${folders.join('/')}/`)
}

/** The version in a file name such as `lib-1.0-sources.jar`. */
function versionIn(file: string): string | undefined {
  const at = file.search(/-\d/)
  const stem = file.slice(at + 1).replace(/(?:-sources|-javadoc)?(?:\.[a-z]\w{0,9}){1,2}$/, '')
  return at < 0 ? undefined : stem
}
