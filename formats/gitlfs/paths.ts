/**
 * An object lies at `[FOLDER/]objects/AB/CD/OID-SIZE`, which apart from the size is the layout of `.git/lfs` and of Artifactory. The size is
 * part of the path because upstreams demand it, and a node asks the primary for a file by its path alone.
 */
import type { LfsObject } from '../text/lfs-batch.js'

export interface PlacedObject extends LfsObject {
  /** '', or with a slash at the end. */
  folder: string
}

export const OBJECTS = /(?:.{1,255}\/)?objects/
export const LOCKS = /(?:.{1,255}\/)?locks/
export const UNSIZED = /(?:.{1,255}\/)?objects\/[0-9a-f]{2}\/[0-9a-f]{2}\/[0-9a-f]{64}/

export function objectPath({ folder, oid, size }: PlacedObject): string {
  return `${folder}${unsizedPath(oid)}-${size}`
}

/** undefined: no object has this path. */
export function objectAt(path: string): PlacedObject | undefined {
  const [, folder = '', oid = '', size] = /^(.{1,255}\/)?objects\/..\/..\/([0-9a-f]{64})-(\d{1,15})$/.exec(path) ?? []
  const object = { folder, oid, size: Number(size) }
  return size !== undefined && objectPath(object) === path ? object : undefined
}

/** A star can stand for any folder, so only the end of a glob decides whether it can match an object, or the locks of a folder. */
export function whyNoName(glob: string): string | undefined {
  const end = glob.slice(Math.max(glob.lastIndexOf('*'), glob.lastIndexOf('/')) + 1)
  const endsLikeObject = glob.endsWith('*') || /^(?:[0-9a-f]{0,64}-)?\d{1,15}$/.test(end)
  if (end === 'locks' || (glob.includes('*') ? endsLikeObject : objectAt(glob))) return undefined
  return `No object of Git LFS can have the name ${glob}. Write FOLDER/* for a folder, and block one object by its SHA-256`
}

export function withoutSize(path: string): string {
  return path.replace(/-\d{1,15}$/, '')
}

/** Nexus has its server below /info/lfs, and objects under their bare ids. */
export function ownPath(path: string): string {
  return path
    .replace(/^\/info\/lfs(?=\/)/, '')
    .replace(/^\/(?:objects\/)?([0-9a-f]{64})$/, (_, oid: string) => `/${unsizedPath(oid)}`)
}

/** Turns a folder, as people write it, into that of a `PlacedObject`. */
export function folderFrom(written = ''): string {
  return written
    .split('/')
    .map((segment) => segment && `${segment}/`)
    .join('')
}

export function unsizedPath(oid: string): string {
  return `objects/${oid.slice(0, 2)}/${oid.slice(2, 4)}/${oid}`
}
