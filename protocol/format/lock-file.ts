/**
 * The contents of lock files in a form that all ecosystems share: versions, and the files of each version that an installation may need,
 * identified by name, by hash, or both. Formats parse lock files and find their files in a repository (`Format.lock`).
 */

import type { StoredBlob } from '../contract/records/files.js'
import type { Bytes } from '../runtime/bytes.js'
import type { Repository } from './repository.js'

/** 'sha512:…' in lowercase hexadecimal, or a hash specific to an ecosystem, such as 'h1:…'. */
export type FileSum = string

export interface LockedFile {
  /** The file's name in the ecosystem; undefined: the lock file does not specify it. */
  name?: string | undefined
  /** The file must match one of these hashes. Empty: the lock file does not specify any. */
  sums: FileSum[]
}

export interface LockedVersion {
  /** The name as used in records. */
  package: string
  version: string
  files: LockedFile[]
}

/** An entry that cannot be checked, for example because it names no version. It counts as missing. */
export interface UncheckedEntry {
  package: string
  /** What the file says instead of a version; may be ''. */
  version: string
  /** A sentence that explains why nothing can be checked. */
  reason: string
}

export interface IncludedFile {
  /** The line that names the file. */
  line: string
  /** Relative to the lock file, or a URL. */
  path: string
  /** The file pins versions and requests none. */
  isConstraint: boolean
}

/** Every entry of the file is in one of the lists. */
export interface LockContent {
  locked: LockedVersion[]
  /** Dependencies that do not come from a registry, such as Git repositories and URLs. */
  elsewhere: string[]
  /** Default: none. */
  unchecked?: UncheckedEntry[]
  /** Default: none. */
  includes?: IncludedFile[]
}

/** An operating system and architecture, in OCI terms. */
export interface Platform {
  /** 'linux', 'darwin', 'windows' */
  os: string
  /** 'amd64', 'arm64' */
  architecture: string
}

export interface LockFile {
  /** Matches the whole file name. */
  readonly name: RegExp
  /**
   * Parses a lock file. Leaves out files that are not needed on the platform, if the lock file says so. Throws `invalid`. Has no side
   * effects.
   */
  read(text: string, platform?: Platform): LockContent
  /**
   * A file that may lie beside the lock file, and names tools that a build downloads from the same repository. Only `cairn prefetch` and
   * `cairn ready` read it. Default: there is none.
   */
  readonly tools?: { readonly file: string; read(text: string, platform?: Platform): LockedVersion[] }
}

/** A file in a repository that an installation needs. */
export interface NeededFile {
  /** Name to display. */
  name: string
  /** undefined: the repository does not list the file. */
  path: string | undefined
  sums: FileSum[]
}

export interface LockSupport {
  /** Tried in order. */
  readonly files: readonly LockFile[]
  /** The supported files as text: 'package-lock.json, yarn.lock'. */
  readonly names: string
  /**
   * All files that an installation of this version reads; undefined: the repository does not list the version. Throws `unavailable` if the
   * answer is not known.
   */
  find(repository: Repository, locked: LockedVersion, platform?: Platform): Promise<NeededFile[] | undefined>
  /** Hashes specific to this ecosystem that a published version's entry contains for one of its files. */
  told?(file: { path: string; meta: string }): FileSum[]
  /** Computes such a hash. */
  sum?(repository: Repository, needed: { path: string; file: StoredBlob }, signal: AbortSignal): Promise<FileSum>
  /** Computes it from a file of this package alone. `cairn verify` then downloads the files whose hashes the log lacks. */
  sumOfBytes?(bytes: Bytes, name: string, signal: AbortSignal): Promise<FileSum>
}

export function emptyContent(): Required<LockContent> {
  return { locked: [], elsewhere: [], unchecked: [], includes: [] }
}

export function withoutVersion(name: string): UncheckedEntry {
  return { package: name, version: '', reason: 'The file names no version of it' }
}

/** Identifies a version of a package in maps. */
export function versionKey({ package: name, version }: { package: string; version: string }): string {
  return `${name}\0${version}`
}

/** Entries of the same package and version count once. */
export function distinct(unchecked: readonly UncheckedEntry[]): UncheckedEntry[] {
  return [...new Map(unchecked.map((one) => [versionKey(one), one])).values()]
}

/** For a file that is not read together with the one that names it. */
export function uncheckedInclude({ line }: IncludedFile): UncheckedEntry {
  return { package: line, version: '', reason: 'This file was not read, so nothing in it is checked' }
}

/** Merges entries for the same version. Lock files have one for each place that needs the version, or for each of its files. */
export function withoutRepeats(locked: readonly LockedVersion[]): LockedVersion[] {
  const all = new Map<string, LockedVersion>()
  /** The files so far, of the versions that have several entries. */
  const seenOf = new Map<LockedVersion, Set<string>>()
  for (const one of locked) {
    const merged = all.get(versionKey(one))
    if (!merged) {
      all.set(versionKey(one), { ...one, files: [...one.files] })
      continue
    }
    const seen = seenOf.get(merged) ?? new Set(merged.files.map((file) => JSON.stringify(file)))
    seenOf.set(merged, seen)
    for (const file of one.files) if (seen.size < seen.add(JSON.stringify(file)).size) merged.files.push(file)
  }
  return [...all.values()]
}

/** Finds the kinds of lock file that a file with this name can be. */
export function readersFor({ files }: LockSupport, name: string): readonly LockFile[] {
  return files.filter((file) => new RegExp(`^(?:${file.name.source})$`).test(name))
}

/** Whether a file matches the hashes in a lock file; undefined: the hashes in its record are not sufficient to tell. */
export function matchesHashes(
  { digest, hashes }: Pick<StoredBlob, 'digest' | 'hashes'>,
  sums: readonly FileSum[],
): boolean | undefined {
  if (sums.length === 0) return true
  const recorded: Readonly<Record<string, string>> = { sha256: digest, ...hashes }
  const known = sums.filter((sum) => Object.hasOwn(recorded, algorithmOf(sum)))
  if (known.some((sum) => sum === `${algorithmOf(sum)}:${recorded[algorithmOf(sum)]}`)) return true
  return known.length === sums.length ? false : undefined
}

export function algorithmOf(sum: FileSum): string {
  return sum.slice(0, sum.indexOf(':'))
}

/** Parses text such as 'linux/amd64'; undefined if it has another form. */
export function parsePlatform(text: string): Platform | undefined {
  const [, os, architecture] = /^([a-z0-9]+)\/([a-z0-9]+)$/.exec(text) ?? []
  return os === undefined || architecture === undefined ? undefined : { os, architecture }
}
