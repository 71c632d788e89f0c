/** Parses the file names of distributions (PEP 427 and 625, and the older conventions that installers still accept). */
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Packing } from '../../protocol/runtime/unpacking.js'
import { quoted } from '../text/quoted.js'
import { checkName, filePath, normalName } from './name.js'
import { normalVersion } from './version.js'

export interface PythonDistribution {
  file: string
  kind: 'bdist_wheel' | 'sdist'
  /** `name` and `version` are normalised. */
  name: string
  version: string
  /** For example 'py3' or 'cp311.cp312'; 'source' for a source archive. */
  python: string
  /** A zip archive, or the packing of a tar archive. */
  archive: 'zip' | 'gz' | Packing
  /** Relative to the repository. */
  path: string
}

/** The endings of source archives. Today's tools make only the first kind, but installers take all. */
export const SOURCE_ENDINGS: ReadonlyMap<string, PythonDistribution['archive']> = new Map([
  ['.tar.gz', 'gz'],
  ['.zip', 'zip'],
  ['.tar.bz2', 'bz2'],
])

/** Throws `invalid`, with the reason, unless the name is that of a wheel or a source archive. */
export function parseFilename(file: string): PythonDistribution {
  if (!isFileName(file)) throw invalid(`${quoted(file)} is no file name`)
  if (file.endsWith('.whl')) return parseWheel(file)
  for (const [ending, archive] of SOURCE_ENDINGS) if (file.endsWith(ending)) return parseSource(file, ending, archive)
  throw invalid(`${file} is neither a wheel (.whl) nor a source archive (.tar.gz)`)
}

/** True for a single path segment in printable ASCII. */
export function isFileName(file: string): boolean {
  return file.length <= MAX_FILE && /^[\x21-\x7e]+$/.test(file) && !/[/\\]/.test(file) && !file.startsWith('.')
}

const MAX_FILE = 200

/** {distribution}-{version}(-{build})?-{python}-{abi}-{platform}.whl */
function parseWheel(file: string): PythonDistribution {
  const parts = file.slice(0, -'.whl'.length).split('-')
  const [name = '', version = '', ...rest] = parts
  const build = rest.length === 4 ? rest[0] : undefined
  const tags = rest.slice(-3)
  if (rest.length !== 3 && rest.length !== 4)
    throw invalid(`${file} does not have the five or six parts of a wheel's name`)
  if (build !== undefined && !/^\d[A-Za-z0-9_.]*$/.test(build))
    throw invalid(`The build number of ${file} begins with no digit`)
  if (!tags.every((tag) => /^[A-Za-z0-9_]+(?:\.[A-Za-z0-9_]+)*$/.test(tag)))
    throw invalid(`The tags of ${file} are not those of a wheel`)
  return distribution(file, 'bdist_wheel', name, version, tags[0] ?? '', 'zip')
}

function parseSource(file: string, ending: string, archive: PythonDistribution['archive']): PythonDistribution {
  const stem = file.slice(0, -ending.length)
  const dash = stem.lastIndexOf('-')
  if (dash < 1) throw invalid(`${file} does not name a project and a version`)
  return distribution(file, 'sdist', stem.slice(0, dash), stem.slice(dash + 1), 'source', archive)
}

function distribution(
  file: string,
  kind: PythonDistribution['kind'],
  written: string,
  writtenVersion: string,
  python: string,
  archive: PythonDistribution['archive'],
): PythonDistribution {
  checkName(written)
  const name = normalName(written)
  const version = normalVersion(writtenVersion)
  if (version === undefined) throw invalid(`${file} is of a version that is none: ${quoted(writtenVersion, 50)}`)
  return { file, kind, name, version, python, archive, path: filePath(name, version, file) }
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_filename' })
}
