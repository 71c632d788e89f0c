/**
 * Checks which files of a lock file are on this machine, and fetches missing ones. It uses the ordinary reads of a repository, so all
 * their rules apply here too.
 */
import { createHash, getHashes } from 'node:crypto'
import type { FileRecord } from '../../contract/records/packages.js'
import {
  algorithmOf,
  type LockedVersion,
  type LockSupport,
  matchesHashes,
  type NeededFile,
  type Platform,
} from '../../format/lock-file.js'
import type { Repository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Blobs } from '../../stores/blobs/store.js'

export interface LockFileContext {
  repository: Repository
  lock: LockSupport
  platform: Platform | undefined
  blobs: Pick<Blobs, 'has' | 'settled'>
  signal: AbortSignal
}

/** `held`: the bytes are on this machine. `fetched`: they have just been fetched. `differs`: they do not match the lock file. */
export type FileAvailability = 'held' | 'fetched' | 'missing' | 'differs'

export interface LockedFileState {
  name: string
  state: FileAvailability
  /** Size in bytes; undefined: not known. */
  size?: number
  /** A sentence that explains why the file is neither held nor fetched. */
  reason?: string
}

export interface LockedResult<F> {
  package: string
  version: string
  files: F[]
  /** A sentence that explains why nothing is known about the version. */
  reason?: string
}
export type LockedVersionState = LockedResult<LockedFileState>

/** Reports what the repository could serve. To find out what it could serve without asking another machine, pass `Repository.held`. */
export function findHeldFiles(holding: LockFileContext, locked: LockedVersion): Promise<LockedVersionState> {
  return inspectFiles(holding, locked, (needed, path) => present(holding, needed, path))
}

/** Fetches everything that is missing, then reports the result. */
export function fetchLockedFiles(holding: LockFileContext, locked: LockedVersion): Promise<LockedVersionState> {
  return inspectFiles(holding, locked, (needed, path) => fetched(holding, needed, path))
}

/** `of`: called for each file that may exist. Throws only unexpected errors. */
export async function inspectFiles<F>(
  { repository, lock, platform }: Pick<LockFileContext, 'repository' | 'lock' | 'platform'>,
  locked: LockedVersion,
  of: (needed: NeededFile, path: string) => Promise<F>,
): Promise<LockedResult<F | LockedFileState>> {
  const { package: name, version } = locked
  try {
    const needed = await lock.find(repository, locked, platform)
    if (!needed) return { package: name, version, files: [], reason: `${repository.key} does not list it` }
    const files: (F | LockedFileState)[] = []
    for (const one of needed) files.push(await stateOf(repository, one, of))
    return { package: name, version, files }
  } catch (error) {
    return { package: name, version, files: [], reason: sentenceOf(error) }
  }
}

async function stateOf<F>(
  { key }: Repository,
  needed: NeededFile,
  of: (needed: NeededFile, path: string) => Promise<F>,
): Promise<F | LockedFileState> {
  const { name, path } = needed
  if (path === undefined) return { name, state: 'missing', reason: `${key} lists no such file` }
  try {
    return await of(needed, path)
  } catch (error) {
    return { name, state: 'missing', reason: sentenceOf(error) }
  }
}

async function present(holding: LockFileContext, { name, sums }: NeededFile, path: string): Promise<LockedFileState> {
  const { repository, blobs } = holding
  const file = await repository.file(path)
  if (!file) return { name, state: 'missing', reason: `There is no record of it in ${repository.key}` }
  const { size } = file
  const agreed = matchesHashes(file, sums)
  if (agreed === false) return differingFile(name, file)
  if (!(await isHere(blobs, file))) return { name, state: 'missing', size, reason: 'Its bytes are not here' }
  return agreed || (await hashesMatch(holding, file, sums)) ? { name, state: 'held', size } : differingFile(name, file)
}

async function fetched(holding: LockFileContext, { name, sums }: NeededFile, path: string): Promise<LockedFileState> {
  const { repository, blobs, signal } = holding
  const found = await (repository.fileOrArrival ? repository.fileOrArrival(path) : repository.file(path))
  const file = found && ('digest' in found ? found : await found.whole())
  if (!file) return { name, state: 'missing', reason: `There is no ${path} in ${repository.key}` }
  const { size } = file
  const agreed = matchesHashes(file, sums)
  if (agreed === false) return differingFile(name, file)
  const before = await isHere(blobs, file)
  if (!before) await drain(repository, file, signal)
  if (agreed === undefined && !(await hashesMatch(holding, file, sums))) return differingFile(name, file)
  if (before) return { name, state: 'held', size }
  await blobs.settled?.(file.digest)
  if (await isHere(blobs, file)) return { name, state: 'fetched', size }
  return { name, state: 'missing', size, reason: 'It was read, and there is no room to keep it' }
}

async function isHere(blobs: LockFileContext['blobs'], { size, digest }: FileRecord): Promise<boolean> {
  return size === 0 || blobs.has(digest)
}

/** Reading a file is what makes the store keep it. */
async function drain(repository: Repository, file: FileRecord, signal: AbortSignal): Promise<void> {
  for await (const _ of (await repository.open(file)).read(undefined, signal)) signal.throwIfAborted()
}

/** Checks hashes that are not in the file's record, by reading the bytes. */
export async function hashesMatch(
  holding: Pick<LockFileContext, 'repository' | 'lock' | 'signal'>,
  file: FileRecord,
  sums: readonly string[],
): Promise<boolean> {
  const { repository, lock, signal } = holding
  if (lock.sum) return sums.includes(await lock.sum(repository, { path: file.path, file }, signal))
  for (const algorithm of new Set(sums.map(algorithmOf))) {
    if (!getHashes().includes(algorithm)) continue
    const hash = createHash(algorithm)
    for await (const chunk of (await repository.open(file)).read(undefined, signal)) hash.update(chunk)
    if (sums.includes(`${algorithm}:${hash.digest('hex')}`)) return true
  }
  return false
}

export function differingFile(name: string, { size, digest }: Pick<FileRecord, 'size' | 'digest'>): LockedFileState {
  return { name, state: 'differs', size, reason: `It has other bytes than the lock file says (sha256 ${digest})` }
}

function sentenceOf(error: unknown): string {
  if (error instanceof RegistryError) return error.message
  throw error
}
