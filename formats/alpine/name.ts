/** Paths of packages and indexes: {folder}/{architecture}/{file}. Clients compute them, so an index names none. */

import type { Manifest, VersionKey } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkPath } from '../generic/path.js'
import { quoted } from '../text/quoted.js'

export const INDEX = 'APKINDEX.tar.gz'
/** The signed index that is served for branches without packages. */
export const EMPTY_INDEX = 'empty-index.tar.gz'
export const NOARCH = 'noarch'
/** The architectures that Alpine is released for. Packages may have others. */
export const ARCHITECTURES: readonly string[] = [
  'x86_64',
  'aarch64',
  'armhf',
  'armv7',
  'loongarch64',
  'ppc64le',
  'riscv64',
  's390x',
  'x86',
]
/** The folder in examples, and for files that are uploaded without one. */
export const USUAL_FOLDER = 'v3.22/main'

const BRANCH = /^(?:v\d+\.\d+|edge|latest-stable)$/
const SEGMENT = /^\w[\w.+~-]{0,99}$/
const MOST_SEGMENTS = 6

export function fileName({ package: name, version }: VersionKey): string {
  return `${name}-${version}.apk`
}

/** undefined: clients ask for no package under this path. */
export function parseFileName(path: string): VersionKey | undefined {
  const file = path.slice(directoryOf(path).length)
  const found = /-(\d[^-]*(?:-r\d+)?)\.apk$/.exec(file)
  return found?.[1] && found.index > 0 ? { package: file.slice(0, found.index), version: found[1] } : undefined
}

/** The folder and architecture of a file, with a slash at the end. */
export function directoryOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/') + 1)
}

export function architectureOf(path: string): string {
  return path.split('/').at(-2) ?? ''
}

/** Whether the path is that of an index in Alpine's own layout, such as v3.22/main/x86_64/APKINDEX.tar.gz. */
export function isIndexOfBranch(path: string): boolean {
  const [branch = '', , architecture = '', ...file] = path.split('/')
  return BRANCH.test(branch) && ARCHITECTURES.includes(architecture) && file.join('/') === INDEX
}

/** The folder of a path that is named like a branch; undefined: none is. */
export function branchIn(path: string): string | undefined {
  return path.split('/').find((folder) => BRANCH.test(folder))
}

/** The path that the file has for another architecture of the same folder. */
export function forArchitecture(path: string, architecture: string): string {
  const segments = path.split('/')
  return [...segments.slice(0, -2), architecture, segments.at(-1)].join('/')
}

/**
 * The path of a package that was sent to `address`: a folder, which an architecture and any file name may follow. abuild makes a noarch
 * package once for each architecture, so such a package stays in the directory that it is sent to. Throws `invalid`.
 */
export function uploadPath(address: string, key: VersionKey, architecture: string): string {
  const segments = (address.endsWith('.apk') ? directoryOf(address) : address).split('/').filter(Boolean)
  if (segments.length > MOST_SEGMENTS || !segments.every(isFolderName))
    throw invalidPath(
      `Send packages to a folder such as ${USUAL_FOLDER}/, with at most ${MOST_SEGMENTS} names of letters, digits and . _ + - ~`,
    )
  const last = segments.at(-1) ?? ''
  if (![architecture, NOARCH, ...ARCHITECTURES].includes(last)) segments.push(architecture)
  else if (last !== architecture && architecture !== NOARCH)
    throw invalidPath(`The package is built for ${quoted(architecture)}, so it does not belong in ${last}/`)
  const path = [...segments, fileName(key)].join('/')
  checkPath(path, { devices: true })
  return path
}

function isFolderName(segment: string): boolean {
  return SEGMENT.test(segment) && !/\.(?:apk|gz|pub|txt)$/.test(segment)
}

function invalidPath(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_path' })
}

/** The directories that have a version, such as v3.22/main/x86_64. */
export function places({ files }: Manifest): string[] {
  return files.flatMap(({ path }) => (path.endsWith('.apk') ? directoryOf(path).slice(0, -1) : []))
}
