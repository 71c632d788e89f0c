/**
 * An exclusive lock on a data folder. The kernel holds it, so it counts in every container that has the folder, and ends with its process,
 * also after `kill -9`. Node cannot lock files, so the lock is that of an empty LevelDB in `<data>/lock`.
 */
import { existsSync } from 'node:fs'
import { lchown, mkdir, readdir, realpath, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Level } from 'level'
import { RegistryError } from '../protocol/runtime/errors.js'

/** The file that LevelDB locks. It is never removed, since two processes could then lock different files. */
const LOCKED_FILE = 'LOCK'
/** LevelDB reports the errors of the system only in words. */
const ERROR_CODES: readonly [words: string, code: string][] = [
  ['No space left', 'ENOSPC'],
  ['uota exceeded', 'EDQUOT'],
  ['Permission denied', 'EACCES'],
  ['Read-only', 'EROFS'],
]

export interface FolderLock {
  release(): Promise<void>
}

/** The folders that this process has locked. A second attempt would open and close the locked file, which ends the first lock. */
const held = new Set<string>()

/** `name`: the subfolder for the lock. undefined: somebody else has the lock. */
export async function lockFolder(data: string, name: string): Promise<FolderLock | undefined> {
  const folder = join(await realpath(data), name)
  if (held.has(folder)) return undefined
  held.add(folder)
  let lock: FolderLock | undefined
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 })
    // The other files mean nothing, but may be damaged or take the last blocks of the disk.
    lock = await openLevel(folder).catch(() => removeOtherFiles(folder).then(() => openLevel(folder)))
    if (lock) await giveToOwner(data, folder)
    return lock
  } finally {
    if (!lock) held.delete(folder)
  }
}

/** Whether a running process has the LevelDB in a folder open. Its contents are not read. */
export async function isLevelOpen(folder: string): Promise<boolean> {
  if (!existsSync(join(folder, LOCKED_FILE))) return false
  // With these options, opening fails right after it has taken the lock.
  const level = new Level(folder, { createIfMissing: false, errorIfExists: true })
  return await level.open().then(
    () => level.close().then(() => false),
    (error: Error) => isLockedByOther(error.cause ?? error),
  )
}

function isLockedByOther(error: unknown): boolean {
  const { code, message = '' } = error as Partial<NodeJS.ErrnoException>
  return code === 'LEVEL_LOCKED' && /temporarily unavailable|already held|another process/.test(message)
}

async function openLevel(folder: string): Promise<FolderLock | undefined> {
  const level = new Level(folder)
  try {
    await level.open()
  } catch (error) {
    const { code, message = '' } = ((error as Error).cause ?? error) as Partial<NodeJS.ErrnoException>
    if (code === 'LEVEL_LOCKED' && !/No locks|not supported|not implemented/.test(message)) return undefined
    const known = ERROR_CODES.find(([words]) => message.includes(words))
    if (known) throw Object.assign(new Error(message), { code: known[1] })
    throw new RegistryError('unavailable', `${folder} cannot be locked: ${message}`, { cause: error })
  }
  return { release: () => level.close().finally(() => held.delete(folder)) }
}

async function removeOtherFiles(folder: string): Promise<void> {
  for (const name of await readdir(folder)) if (name !== LOCKED_FILE) await rm(join(folder, name), { force: true })
}

/** A command that root runs must not leave a lock that the owner of the data cannot take. */
async function giveToOwner(data: string, folder: string): Promise<void> {
  if (process.getuid?.() !== 0) return
  await stat(data)
    .then(({ uid, gid }) => Promise.all([folder, join(folder, LOCKED_FILE)].map((path) => lchown(path, uid, gid))))
    .catch(() => undefined)
}
