/** Extracts the core metadata from a stored zip archive: a wheel, or an old source archive. */

import { waivable } from '../../protocol/format/imported-file.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readDirectory, type ZipEntry, type ZipLimits } from '../archive/zip.js'
import { checkHeaders, readEntry } from '../archive/zip-content.js'
import { quoted } from '../text/quoted.js'
import type { PythonDistribution } from './filename.js'
import { METADATA_LIMIT } from './metadata.js'
import { normalName } from './name.js'
import { isPackageInfo } from './sdist.js'
import { normalVersion } from './version.js'

/** Only one entry is unpacked, so the limits are loose: the stated sizes of the others do not matter. */
const LIMITS: ZipLimits = {
  directory: 32 * 1024 * 1024,
  entries: 200_000,
  name: 4096,
  bytes: 1024 ** 4,
  ratio: 1000,
  ratioFrom: 1024 ** 4,
}

/** Throws `invalid`. */
export async function readZipMetadata(
  bytes: Bytes,
  distribution: PythonDistribution,
  request: Pick<HttpRequest, 'signal' | 'imported'>,
): Promise<Buffer> {
  const { signal } = request
  const entries = await readDirectory(bytes, LIMITS, signal)
  const isWheel = distribution.kind === 'bdist_wheel'
  const found = entries.filter(({ name }) => (isWheel ? isMetadata(name) : isPackageInfo(name)))
  const [entry, ...others] = found
  if (!entry || others.length > 0)
    throw invalid(
      `has ${entry ? 'more than one' : 'no'} ${isWheel ? '*.dist-info/METADATA' : 'PKG-INFO in its top folder'}`,
    )
  if (isWheel) waivable(request, () => checkFolder(entry.name, entries, distribution))
  // Some installers use the local headers for unpacking and never read the directory.
  await checkHeaders(bytes, entries, signal)
  return readEntry(bytes, entry, METADATA_LIMIT, signal)
}

/** Ignores case, because some file systems do. */
function isMetadata(path: string): boolean {
  return /^[^/]+\.dist-info\/METADATA$/i.test(path)
}

/** Installers refuse a wheel without these files. */
const INSTALLER_FILES = ['WHEEL', 'RECORD']

/** {distribution}-{version}.dist-info/METADATA is the only path that installers look at. */
function checkFolder(path: string, entries: readonly ZipEntry[], { name, version }: PythonDistribution): void {
  const stem = path.slice(0, path.lastIndexOf('.dist-info/'))
  const dash = stem.indexOf('-')
  if (normalName(stem.slice(0, dash)) !== name || normalVersion(stem.slice(dash + 1)) !== version)
    throw invalid(`has the metadata of something else: ${quoted(path)}`)
  const names = new Set(entries.map((entry) => entry.name))
  for (const file of INSTALLER_FILES)
    if (!names.has(`${stem}.dist-info/${file}`)) throw invalid(`has no ${stem.slice(0, 200)}.dist-info/${file}`)
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The archive ${how}`, { code: 'invalid_archive' })
}
