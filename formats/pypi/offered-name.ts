/**
 * Determines from its name alone what a file of another Python index is. Such an index keeps everything that was ever published: wheels and
 * source archives with the names that old tools gave them, eggs, and installers. All of them are listed, and clients choose.
 */
import { isFileName } from './filename.js'
import { filePath, normalName } from './name.js'
import { normalVersion } from './version.js'

export interface OfferedFile {
  kind: string
  /** Normalised, or unchanged if today's rules do not accept it as a version ('2004d'). */
  version: string
  /** For example 'py2.py3', '2.7' or 'any'; 'source' for a source archive. */
  python: string
  /** Relative to the repository. */
  path: string
}

const ARCHIVE = /\.(?:tar(?:\.(?:gz|bz2|xz|lz|lzma|Z))?|tgz|tbz|txz|tlz|zip)$/
const BINARY = /\.(?<ending>egg|exe|msi|rpm|deb|dmg)$/
const BINARY_KINDS: Readonly<Record<string, string>> = {
  egg: 'bdist_egg',
  exe: 'bdist_wininst',
  msi: 'bdist_msi',
  rpm: 'bdist_rpm',
  deb: 'bdist_deb',
  dmg: 'bdist_dmg',
}
/** The platform after the version: '-py2.7-win32', '.win-amd64-py3.4', '.linux-x86_64'. */
const BUILT_FOR = /[.-](?:py\d|linux|macosx|win|cygwin).*/s
/** The release and the processor of an .rpm file. */
const BUILD = /-\d+\.\w+$/
/** A version that PEP 440 does not allow, but that can be the name of a folder. */
const OTHER_VERSION = /^[A-Za-z0-9][A-Za-z0-9._+!~-]{0,99}$/

/** `project`: the normalised name. Returns undefined when the file does not belong to the project; pip ignores such a file, too. */
export function readOfferedName(project: string, file: string): OfferedFile | undefined {
  if (!isFileName(file)) return undefined
  if (file.endsWith('.whl')) {
    const parts = file.slice(0, -'.whl'.length).split('-')
    const [name = '', version = ''] = parts
    if (parts.length < 5 || normalName(name) !== project) return undefined
    return toOfferedFile(project, file, { kind: 'bdist_wheel', version, python: parts.at(-3) ?? '' })
  }
  const ending = BINARY.exec(file)?.groups?.ending
  const stem = file.replace(ending === undefined ? ARCHIVE : BINARY, '')
  const rest = stem === file ? undefined : afterName(project, stem)
  if (rest === undefined) return undefined
  if (ending === undefined && !BUILT_FOR.test(rest))
    return toOfferedFile(project, file, { kind: 'sdist', version: rest, python: 'source' })
  const version = leadingVersion(rest.replace(ending === 'rpm' ? BUILD : BUILT_FOR, ''))
  const python = /[.-]py(\d(?:\.\d+)*)/.exec(rest)?.[1] ?? 'any'
  return toOfferedFile(project, file, { kind: BINARY_KINDS[ending ?? ''] ?? 'bdist_dumb', version, python })
}

/** '5.1-11g' begins with the version 5.1. Returns the whole text when it does not begin with a version. */
function leadingVersion(text: string): string {
  for (let part = text; part !== ''; part = part.slice(0, Math.max(part.lastIndexOf('-'), part.lastIndexOf('.'), 0)))
    if (normalVersion(part) !== undefined) return part
  return text
}

/** A name can contain dashes itself: 'zope-interface-4.0' begins with 'zope-interface'. */
function afterName(project: string, stem: string): string | undefined {
  for (let dash = stem.indexOf('-'); dash > 0; dash = stem.indexOf('-', dash + 1))
    if (normalName(stem.slice(0, dash)) === project) return stem.slice(dash + 1)
  return undefined
}

function toOfferedFile(project: string, file: string, said: Omit<OfferedFile, 'path'>): OfferedFile | undefined {
  // Old wheels have "_" in the place of "-" in a version.
  const version = normalVersion(said.version) ?? normalVersion(said.version.replaceAll('_', '-')) ?? said.version
  if (!OTHER_VERSION.test(version)) return undefined
  return { ...said, version, path: filePath(project, version, file) }
}
