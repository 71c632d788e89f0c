/** Tells the format of an archive whose ending several ecosystems use, by the names of the files in it. */
import { isGzip } from '../../../../formats/archive/gzip-members.js'
import { readTarFiles } from '../../../../formats/archive/tar-files.js'
import { readDirectory } from '../../../../formats/archive/zip.js'
import { SAVED_LIST } from '../../../../formats/conan/saved-list.js'
import { pathOf } from '../../../../formats/go/address.js'
import { DIRECTORY_LIMITS } from '../../../../formats/go/sum.js'
import { IMAGE_LIMITS, plainPath } from '../../../../formats/oci/image-archive.js'
import type { Bytes } from '../../../../protocol/runtime/bytes.js'
import { collect } from '../../../../protocol/runtime/chunks.js'

export interface RecognizedArchive {
  format: string
  /** The path that the format needs. Default: the file's own. */
  path?: string
}

/** The first name in a tar archive that matches decides. */
const IN_TAR: readonly [name: RegExp, format: string][] = [
  [/^package\/package\.json$/, 'npm'],
  [/^[^/]+\/PKG-INFO$/, 'pypi'],
  [/^[^/]+\/Chart\.yaml$/, 'helm'],
  [/^(?:oci-layout|blobs\/sha256\/[0-9a-f]{64}|[0-9a-f]{64}(?:\/layer\.tar|\.json|\.tar))$/, 'oci'],
]
const COMPOSER_JSON = /^(?:[^/]+\/)?composer\.json$/
const TERRAFORM_CODE = /^(?:[^/]+\/)?[^/]+\.(?:tf|tofu)$/
const ZIP_LIMITS = { ...DIRECTORY_LIMITS, irregular: true } as const

/** Throws `invalid` for a broken archive. */
export async function recognizeTar(bytes: Bytes, name: string): Promise<RecognizedArchive | undefined> {
  let [hasPackageJson, isModule] = [false, false]
  for await (const file of readTarFiles(bytes, IMAGE_LIMITS)) {
    const path = plainPath(file.path)
    const format = path === SAVED_LIST ? 'conan' : IN_TAR.find(([pattern]) => pattern.test(path))?.[1]
    if (format !== undefined) return { format }
    isModule ||= TERRAFORM_CODE.test(path)
    hasPackageJson ||= /^[^/]+\/package\.json$/.test(path)
  }
  // Some npm packages have a different top folder. A .tar.gz with that layout is a source archive instead.
  if (hasPackageJson && name.endsWith('.tgz')) return { format: 'npm' }
  return isModule ? { format: 'terraform' } : undefined
}

/** Throws `invalid` for a broken archive. */
export async function recognizeZip(bytes: Bytes): Promise<RecognizedArchive | undefined> {
  const names = (await readDirectory(bytes, ZIP_LIMITS)).map(({ name }) => name)
  const [top = '', module, version] = /^([^@]+)@(v\d[^/]*)\//.exec(names[0] ?? '') ?? []
  if (module !== undefined && version !== undefined && names.every((name) => name.startsWith(top)))
    return { format: 'go', path: pathOf(module, version, 'zip') }
  if (names.some((name) => /^[^/]+\/PKG-INFO$/.test(name))) return { format: 'pypi' }
  if (names.some((name) => /^META-INF\/maven\/[^/]+\/[^/]+\/pom\.xml$/.test(name))) return { format: 'maven' }
  if (names.some((name) => COMPOSER_JSON.test(name))) return { format: 'composer' }
  return names.some((name) => TERRAFORM_CODE.test(name)) ? { format: 'terraform' } : undefined
}

/** Android's apps have the same ending, and are zip archives. */
export async function recognizeApk(bytes: Bytes): Promise<RecognizedArchive | undefined> {
  return bytes.size >= 4 && isGzip(await collect(bytes.read({ start: 0, end: 4 }))) ? { format: 'alpine' } : undefined
}
