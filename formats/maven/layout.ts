// Maven's repository layout. Those of Ivy are in ivy-layout.ts.
//
//     {g/r/o/u/p}/{artifact}/{version}/{artifact}-{version}[-{classifier}].{extension}
//     {g/r/o/u/p}/{artifact}/1.1-SNAPSHOT/{artifact}-1.1-20261120.042440-1[-{classifier}].{extension}     one build of a snapshot
//     {g/r/o/u/p}/{artifact}/1.1-SNAPSHOT/{artifact}-1.1-SNAPSHOT[-{classifier}].{extension}              the newest build
//     {folder}/maven-metadata.xml            for a group, an artifact, or a snapshot version
//     archetype-catalog.xml, .index/nexus-maven-repository-index.…, .meta/prefixes.txt     for the repository as a whole
//     {any of these}.{md5,sha1,sha256,sha512}
//
// A package is named group:artifact. Its versions are releases, and builds of snapshots (1.1-20261120.042440-1).
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkPath } from '../generic/path.js'
import { isIvyDescriptor, ivyFileAt } from './ivy-layout.js'

export interface Build {
  /** yyyyMMdd.HHmmss in UTC. */
  timestamp: string
  number: number
}

export interface ArtifactPath {
  path: string
  package: string
  group: string
  artifact: string
  /** The version in the POM. For a snapshot it ends with SNAPSHOT. */
  base: string
  /** The version in the records. It equals `base` when the file name does not contain a build. */
  version: string
  /** The part of the file name after the version, such as '-sources.jar'. In Ivy's layouts it is a path, such as '/jars/lib.jar'. */
  rest: string
  /** Tells the files of a version apart. It is `rest`, preceded by the beginning of the file name if that is not the artifact. */
  slot: string
}

export type Checksum = 'md5' | 'sha1' | 'sha256' | 'sha512'

export const METADATA = 'maven-metadata.xml'
/** Lists the path prefixes that exist in a repository. Maven 4 requests nothing outside of them. */
export const PREFIXES = '.meta/prefixes.txt'
/** Servers read these characters in different ways, so a path with one of them may be another spelling of a blocked file. */
export const UNSAFE = /[\\:;%"<>|?*#\p{C}]/u
const INDEX = /^\.index\/nexus-maven-repository-index[\w.-]*\.(?:gz|properties)$/
const SNAPSHOT = 'SNAPSHOT'
const ID = /^[A-Za-z0-9_.-]+$/
const BUILD = /^(.*)(\d{8}\.\d{6})-(\d{1,9})$/

/** Throws `invalid` for paths that no build tool would request. */
export function parseArtifact(path: string): ArtifactPath {
  checkPath(path, { devices: true })
  const found = inMavenLayout(path)
  const ivy = typeof found === 'string' ? inIvyLayout(path) : found
  if (!ivy) throw invalid(String(found))
  return ivy
}

/** Returns a sentence if the path is not in this layout. */
function inMavenLayout(path: string): ArtifactPath | string {
  const segments = path.split('/')
  const [file = '', base = '', artifact = ''] = segments.splice(-3).reverse()
  if (segments.length === 0) return `${path} is not of the form group/artifact/version/artifact-version.extension`
  for (const segment of [...segments, artifact])
    if (!ID.test(segment)) return `${JSON.stringify(segment)} is no part of a group or artifact id`
  if (segments.some((segment) => segment.includes('.'))) return 'A group is spelled with slashes in a path'
  if (/[:"<>|?*]/.test(base)) return `${JSON.stringify(base)} is no version`
  if (!isSnapshot(base) && isBuild(base)) return `${base} is a build of a snapshot: it belongs into that folder`
  const group = segments.join('.')
  const named = parseFileName(file, artifact, base)
  if (!named) return `${file} does not name the version ${base} that its folder names`
  const stem = file.slice(0, -named.version.length - named.rest.length - 1)
  const slot = stem === artifact ? named.rest : stem + named.rest
  return { path, package: `${group}:${artifact}`, group, artifact, base, ...named, slot }
}

function inIvyLayout(path: string): ArtifactPath | undefined {
  const found = UNSAFE.test(path) ? undefined : ivyFileAt(path)
  if (!found) return undefined
  const { group, artifact, revision: base, build, below: rest } = found
  const isValid = [...group.split('.'), artifact].every((id) => ID.test(id)) && !isBuild(base)
  if (!isValid || (build !== undefined && snapshotOf(build) !== base)) return undefined
  return { path, package: `${group}:${artifact}`, group, artifact, base, version: build ?? base, rest, slot: rest }
}

export function isInIvyLayout({ rest }: Pick<ArtifactPath, 'rest'>): boolean {
  return rest.startsWith('/')
}

/** Whether only Ivy's clients look for the file. */
export function isForIvy(path: string): boolean {
  return isIvyDescriptor(path) || isInIvyLayout(artifactAt(path) ?? { rest: '' })
}

/** Like `parseArtifact`, but returns undefined instead of throwing. */
export function artifactAt(path: string): ArtifactPath | undefined {
  try {
    return parseArtifact(path)
  } catch (error) {
    if (error instanceof RegistryError) return undefined
    throw error
  }
}

/** The path of the same file in the given build. */
export function pathInBuild({ path, base, version, rest }: ArtifactPath, build: string): string {
  if (isInIvyLayout({ rest }) && version === base) return `${path.slice(0, -rest.length)}/${build}${rest}`
  return path.slice(0, path.length - rest.length - version.length) + build + rest
}

/** Returns undefined unless the path is that of a checksum file. */
export function checksumOf(path: string): { path: string; algorithm: Checksum } | undefined {
  const [, of, algorithm] = /^(.+)\.(md5|sha1|sha256|sha512)$/s.exec(path) ?? []
  return of === undefined ? undefined : { path: of, algorithm: algorithm as Checksum }
}

/** The folder that a maven-metadata.xml describes. Returns undefined for other paths. */
export function metadataFolder(path: string): string | undefined {
  return path.endsWith(`/${METADATA}`) ? path.slice(0, -METADATA.length - 1) : undefined
}

/**
 * The package of an artifact's folder. The plugins of a group are recorded under the same name, because the metadata of both is one file.
 */
export function packageAt(folder: string): string {
  const slash = folder.lastIndexOf('/')
  return `${folder.slice(0, Math.max(0, slash)).replaceAll('/', '.')}:${folder.slice(slash + 1)}`
}

/** The reverse of `packageAt`. Returns undefined when no folder can have the name. */
export function folderOf(name: string): string | undefined {
  const [group = '', artifact = '', more] = name.split(':')
  const segments = [...(group === '' ? [] : group.split('.')), artifact]
  const isOdd = (segment: string) => /^\.*$|\//.test(segment) || UNSAFE.test(segment)
  return more !== undefined || segments.some(isOdd) ? undefined : segments.join('/')
}

/** The metadata in the folder of a release looks like that of an artifact whose id is a version. Returns the artifact of that release. */
export function artifactsAround(name: string): string[] {
  const [group = '', id = ''] = name.split(':', 2)
  return /^\d+(?:\.|$)/.test(id) ? [packageOfGroup(group)] : []
}

/** Splits the folder of a snapshot version into the artifact's folder and the version. Returns undefined for other folders. */
export function snapshotAt(folder: string): { folder: string; base: string } | undefined {
  const slash = folder.lastIndexOf('/')
  const base = folder.slice(slash + 1)
  return slash > 0 && isSnapshot(base) ? { folder: folder.slice(0, slash), base } : undefined
}

/** True for files about the repository as a whole. Only the server that a repository comes from can generate them. */
export function isAboutRepository(path: string): boolean {
  return path === 'archetype-catalog.xml' || path === PREFIXES || INDEX.test(path)
}

/** POMs, Gradle's module files and Ivy's descriptors are descriptions, also those of parents and BOMs. */
export function roleOf(path: string): 'description' | 'pointer' | undefined {
  if (isAboutRepository(path) || metadataFolder(path) !== undefined) return 'pointer'
  const described = (checksumOf(path)?.path ?? path).replace(/\.(?:asc|sig|sigstore|sigstore\.json)$/, '')
  return /\.(?:pom|module)$/.test(described) || isIvyDescriptor(described) ? 'description' : undefined
}

export function packageOfGroup(group: string): string {
  return packageAt(group.replaceAll('.', '/'))
}

export function isSnapshot(version: string): boolean {
  return version.endsWith(SNAPSHOT)
}

/** Returns undefined for a release. */
export function buildOf(version: string): Build | undefined {
  const [, , timestamp, number] = BUILD.exec(version) ?? []
  return timestamp === undefined ? undefined : { timestamp, number: Number(number) }
}

/** The snapshot version that a build belongs to. Returns undefined for a release. */
export function snapshotOf(version: string): string | undefined {
  return BUILD.test(version) ? version.replace(BUILD, `$1${SNAPSHOT}`) : undefined
}

export function buildVersion(base: string, { timestamp, number }: Build): string {
  return `${base.slice(0, -SNAPSHOT.length)}${timestamp}-${number}`
}

/** Splits '-sources.jar' into a classifier and an extension. A classifier can contain dots ("jdk1.5"), and so can some extensions. */
export function splitRest(rest: string): { classifier: string; extension: string } {
  const [, classifier = '', extension] =
    /^(?:-(.+?))?\.((?:tar\.)?[^.]+(?:\.(?:asc|sig|sigstore|sigstore\.json))?)$/.exec(rest) ?? []
  return extension === undefined ? { classifier: '', extension: rest.replace(/^[-.]/, '') } : { classifier, extension }
}

function isBuild(version: string): boolean {
  return /-\d{8}\.\d{6}-\d{1,9}$/.test(version)
}

function parseFileName(file: string, artifact: string, base: string): { version: string; rest: string } | undefined {
  const literal = textAfterVersion(file, artifact, base)
  if (literal !== undefined && /^[.-]./.test(literal)) return { version: base, rest: literal }
  if (!isSnapshot(base)) return undefined
  const stem = base.slice(0, -SNAPSHOT.length)
  const [, build, rest] = /^(\d{8}\.\d{6}-\d{1,9})([.-].+)$/.exec(textAfterVersion(file, artifact, stem) ?? '') ?? []
  return build === undefined || rest === undefined ? undefined : { version: stem + build, rest }
}

/** Most file names begin with the name of the artifact. Ivy's own descriptor and sbt plugins are exceptions. */
function textAfterVersion(file: string, artifact: string, version: string): string | undefined {
  if (file.startsWith(`${artifact}-${version}`)) return file.slice(artifact.length + 1 + version.length)
  const at = file.indexOf(`-${version}`, 1)
  return at < 0 ? undefined : file.slice(at + 1 + version.length)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_path' })
}
