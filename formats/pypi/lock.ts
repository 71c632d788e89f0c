/**
 * Lock files of pip, uv and Poetry. They list the files of a version for all platforms. Either all of them are needed, or those that suit
 * the given platform: wheels for it, wheels for any platform, and source archives. Each wheel also needs the metadata file next to it (PEP
 * 658).
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { LockedFile, LockedVersion, LockSupport, NeededFile, Platform } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { readRequirements } from './lock/requirements.js'
import { readTomlLock } from './lock/toml-lock.js'
import { isDistribution, metadataPath } from './name.js'

export const lock: LockSupport = {
  names: 'requirements.txt with hashes, uv.lock, poetry.lock, pdm.lock, pylock.toml',
  files: [
    { name: /(?:uv|poetry|pdm).*\.lock|pylock.*\.toml/, read: readTomlLock },
    // Any text can be read as requirements, so this comes last.
    { name: /.*\.(?:txt|in)/, read: readRequirements },
  ],
  find,
}

/** A file of a version in the index. */
interface Listed {
  path: string
  name: string
  /** undefined when the upstream does not tell it. */
  sha256: string | undefined
}

async function find(
  repository: Repository,
  { package: name, version, files }: LockedVersion,
  platform?: Platform,
): Promise<NeededFile[] | undefined> {
  const known = await repository.version(name, version)
  if (!known) return undefined
  const listed = listedIn(known)
  const wanted = files.length === 0 ? listed.map(({ name: file }) => ({ name: file, sums: [] })) : files
  const paired = wanted.map((file) => matchFile(file, listed))
  const suited = platform
    ? paired.filter(({ name: file, path }) => path !== undefined && suitsPlatform(file, platform))
    : paired
  const beside = new Set(known.files.map(({ path }) => path))
  const needed = suited.flatMap((file) => [file, ...metadataOf(file, beside)])
  return needed.length > 0 ? needed : [{ name: `${name} ${version} for this platform`, path: undefined, sums: [] }]
}

function listedIn({ files }: VersionRecord): Listed[] {
  return files.flatMap((file) => {
    if (!isDistribution(file.path)) return []
    const name = file.path.slice(file.path.lastIndexOf('/') + 1)
    return [{ path: file.path, name, sha256: 'offered' in file ? file.promised?.sha256 : file.digest }]
  })
}

function matchFile({ name, sums }: LockedFile, listed: readonly Listed[]): NeededFile {
  const found = listed.find((file) =>
    name === undefined ? sums.includes(`sha256:${file.sha256}`) : file.name.toLowerCase() === name.toLowerCase(),
  )
  return { name: found?.name ?? name ?? sums[0] ?? '', path: found?.path, sums }
}

function metadataOf({ name, path }: NeededFile, beside: ReadonlySet<string>): NeededFile[] {
  if (path === undefined || !name.endsWith('.whl') || !beside.has(metadataPath(path))) return []
  return [{ name: metadataPath(name), path: metadataPath(path), sums: [] }]
}

/** The names of operating systems and processors in the tags of wheels (PEP 425 and its successors). */
const SYSTEMS: Readonly<Record<string, RegExp>> = { linux: /linux/, darwin: /^macosx/, windows: /^win/ }
const PROCESSORS: Readonly<Record<string, RegExp>> = {
  amd64: /(?:x86_64|amd64|universal2?|intel)$/,
  arm64: /(?:aarch64|arm64|universal2)$/,
  386: /(?:i686|i386|win32)$/,
  arm: /armv\d+l$/,
}

function suitsPlatform(file: string, { os, architecture }: Platform): boolean {
  if (!file.endsWith('.whl')) return true
  const tags = file.slice(file.lastIndexOf('-') + 1, -'.whl'.length).split('.')
  return tags.some(
    (tag) => tag === 'any' || (SYSTEMS[os]?.test(tag) === true && PROCESSORS[architecture]?.test(tag) === true),
  )
}
