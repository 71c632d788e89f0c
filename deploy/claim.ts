/**
 * Claims a data directory for a primary, a further worker or a node: only one process may use it at a time, and its data must be of this version.
 *
 *     <data>/lock/        the lock that the kernel holds for the process (folder-lock.ts)
 *     <data>/store/lock/  the same for a primary's store, which another data folder may share by a link or a mount
 *     <data>.pid          id of the running process (a killed process leaves the file; the next start notices that it is stale)
 *     <data>/version      owner and layout of the data: 'cairn primary 1', or 'cairn restore 1' while a backup is restored
 */
import { existsSync } from 'node:fs'
import { access, constants, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ownerOf as ownerOfPostgres, readPostmaster } from '../primary/database/postgres/postmaster.js'
import { commandLine, isAlive } from '../primary/database/postgres/process.js'
import type { PrimarySettings } from '../protocol/process/settings.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { TEMPORARY_LOCK } from './ephemeral.js'

export type PartName = 'primary' | 'node'

export interface Claim {
  /** Removes the pid file, and ends the lock. */
  release(): Promise<void>
}

const LAYOUT = 1
/** Owner of data that is being restored. */
const RESTORE = 'restore'
/** `npm start` runs `cairn up` in its own process. */
const PROGRAM = /\bcairn(\.js)?\b|\bstart\.mjs\b/
const LOCK_FOLDER = 'lock'
/** Files that systems create in an empty volume, and those that come before the file `version`. */
const IGNORED = ['lost+found', '.DS_Store', 'version.new', LOCK_FOLDER, TEMPORARY_LOCK]
/** Every running primary and node has this LevelDB open: also one of an earlier version, and one whose folder `lock` was removed. */
const CATALOGUE = 'catalogue'
const STORE = 'store'
const IN_USE = 'data_in_use'

/** Throws `unavailable` if another process uses the data, `invalid` if this program cannot use it. */
export function claim(data: string, part: PartName | 'worker'): Promise<Claim> {
  return claimData(
    data,
    (owner) => refuseOthers(owner, data, part),
    async (owner) => {
      if (owner !== undefined) return
      await writeOwner(data, part)
      if (part === 'primary') await mkdir(join(data, STORE), { mode: 0o750 })
    },
  )
}

/** For commands that only read, which keep a stopped primary from starting meanwhile. undefined: the primary runs. */
export async function claimUnlessRunning({
  data,
  databaseUrl,
}: Pick<PrimarySettings, 'data' | 'databaseUrl'>): Promise<Claim | undefined> {
  if ((await runningOn(data)) !== undefined) return undefined
  return await claim(data, 'primary').catch(async (error: unknown) => {
    if (!(error instanceof RegistryError && error.code === IN_USE)) throw error
    if (databaseUrl !== undefined || (await seesPostgres(join(data, 'postgres', 'data')))) return undefined
    // An embedded Postgres that cannot be seen from here would be started a second time.
    throw inUse(`Cairn runs on ${data} in another container, with its embedded Postgres; run this command there`)
  })
}

async function seesPostgres(folder: string): Promise<boolean> {
  const postmaster = await readPostmaster(folder)
  return postmaster !== undefined && (await ownerOfPostgres(postmaster, folder)) === 'ours'
}

/** `refuse` throws for data that cannot be used. Nothing is written into such a folder, nor before the lock is taken. */
async function claimData(
  data: string,
  refuse: (owner: string | undefined) => void,
  prepare?: (owner: string | undefined) => Promise<unknown>,
): Promise<Claim> {
  const undo: (() => Promise<void>)[] = []
  const release = async (): Promise<void> => {
    for (const step of undo.splice(0).reverse()) await step()
  }
  try {
    await mkdir(data, { recursive: true, mode: 0o700 })
    await refuseRunning(data)
    refuse(await ownerOf(data))
    // Commands that claim nothing do not load LevelDB.
    const { isLevelOpen, lockFolder } = await import('./folder-lock.js')
    const take = async (folder: string): Promise<void> => {
      const lock = await lockFolder(folder, LOCK_FOLDER)
      if (!lock) throw inUseElsewhere(folder)
      undo.push(lock.release)
    }
    await take(data)
    if (await isLevelOpen(join(data, CATALOGUE))) throw inUseElsewhere(data)
    await writePid(pidFileOf(data), data)
    undo.push(() => rm(pidFileOf(data), { force: true }))
    const owner = await ownerOf(data)
    refuse(owner)
    await prepare?.(owner)
    if (existsSync(join(data, STORE))) await take(join(data, STORE))
    return { release }
  } catch (error) {
    await release()
    throw folderError(error, data)
  }
}

/** Throws what `claim` would throw about the directory, and changes nothing. */
export async function checkData(data: string, part: PartName): Promise<void> {
  try {
    const nearest = nearestExisting(data)
    if (nearest === data) refuseOthers(await ownerOf(data), data, part)
    await access(nearest, constants.W_OK)
  } catch (error) {
    throw folderError(error, data)
  }
}

export function nearestExisting(path: string): string {
  return existsSync(path) ? path : nearestExisting(dirname(path))
}

export interface RestoreClaim extends Claim {
  /** Marks the data as incomplete, so that no primary starts on it. */
  begin(): Promise<void>
  /** Marks the data as a primary's. */
  complete(): Promise<void>
}

/** Claims a directory for a restore. It must be empty, or hold an interrupted restore. */
export async function claimForRestore(data: string): Promise<RestoreClaim> {
  const { release } = await claimData(data, (owner) => {
    if (owner === undefined || owner === RESTORE) return
    throw new RegistryError(
      'conflict',
      `${data} holds the data of a ${owner}; move it aside, or restore into an empty directory (--data)`,
    )
  })
  return { release, begin: () => writeOwner(data, RESTORE), complete: () => writeOwner(data, 'primary') }
}

export function pidFileOf(data: string): string {
  return `${data}.pid`
}

/** Claims a directory with several parts, for `cairn up`: `<dir>/up.pid`. */
export async function claimFolder(dir: string): Promise<Claim> {
  const name = join(dir, 'up')
  try {
    await mkdir(dir, { recursive: true, mode: 0o700 })
    await writePid(pidFileOf(name), name)
    return { release: () => rm(pidFileOf(name), { force: true }) }
  } catch (error) {
    throw folderError(error, dir)
  }
}

/** Id of the process that uses this data, if there is one in this container. */
export async function runningOn(data: string): Promise<number | undefined> {
  const text = await readFile(pidFileOf(data), 'utf8').catch(() => '')
  const pid = /^\d{1,10}\n?$/.test(text) ? Number(text) : 0
  if (pid <= 0 || isOwn(pid) || !isAlive(pid)) return undefined
  const line = await commandLine(pid)
  // The id may belong to another program by now. If that cannot be found out, the data counts as in use.
  return line === undefined || PROGRAM.test(line) ? pid : undefined
}

/** Ids begin anew in each container, so that of a killed process may now be one of this process's threads, or the container's init. */
function isOwn(pid: number): boolean {
  return pid === process.pid || (pid === 1 && process.ppid === 1) || existsSync(`/proc/self/task/${pid}`)
}

/** Explains an error of the file system in one sentence. */
function folderError(error: unknown, path: string): unknown {
  if (error instanceof RegistryError) return error
  const code = (error as NodeJS.ErrnoException).code
  if (code === 'ENOSPC' || code === 'EDQUOT')
    return unavailable(`The disk that holds ${path} is full; free some space and start again`, error)
  if (code === 'EACCES' || code === 'EPERM')
    return unavailable(
      `${path} cannot be written to by this user; start Cairn as its owner or choose another directory with --data`,
      error,
    )
  if (code === 'EROFS') return unavailable(`${path} lies on a disk that is read-only`, error)
  if (code === 'ENOTDIR' || code === 'EEXIST')
    return new RegistryError('invalid', `${path} is not a directory`, { cause: error })
  return error
}

async function writePid(path: string, data: string): Promise<void> {
  for (;;) {
    try {
      await writeFile(path, `${process.pid}\n`, { flag: 'wx' })
      return
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
    await refuseRunning(data)
    await rm(path, { force: true })
  }
}

async function refuseRunning(data: string): Promise<void> {
  const pid = await runningOn(data)
  if (pid !== undefined)
    throw inUse(`Cairn runs on ${data.replace(/\/up$/, '')} already, as process ${pid}; end that first (kill ${pid})`)
}

function refuseOthers(owner: string | undefined, data: string, part: PartName | 'worker'): void {
  if (owner === RESTORE) throw new RegistryError('invalid', `A restore into ${data} was interrupted; run it again`)
  if (owner !== undefined && owner !== part)
    throw new RegistryError(
      'invalid',
      `${data} holds the data of a ${owner}, not of a ${part}; choose another directory with --data`,
    )
}

/** undefined: the folder is empty. */
export async function ownerOf(data: string): Promise<string | undefined> {
  const path = join(data, 'version')
  const text = await readFile(path, 'utf8').catch(() => undefined)
  if (text === undefined) {
    const found = (await readdir(data)).filter((name) => !IGNORED.includes(name))
    if (found.length === 0) return undefined
    throw new RegistryError(
      'invalid',
      `${data} holds something that Cairn has not made (${found[0]}); choose another directory with --data`,
    )
  }
  const [, owner, layout] = /^cairn (primary|node|worker|restore) (\d+)\s*$/.exec(text) ?? []
  if (owner === undefined) throw new RegistryError('invalid', `${path} is damaged: it does not say what the data is`)
  if (Number(layout) !== LAYOUT)
    throw new RegistryError(
      'invalid',
      `The data in ${data} is of version ${layout}, and this program knows version ${LAYOUT}; start the version of Cairn that made it`,
    )
  return owner
}

async function writeOwner(data: string, owner: string): Promise<void> {
  const path = join(data, 'version')
  await writeFile(`${path}.new`, `cairn ${owner} ${LAYOUT}\n`, { flush: true })
  await rename(`${path}.new`, path)
}

function unavailable(sentence: string, cause: unknown): RegistryError {
  return new RegistryError('unavailable', sentence, { cause })
}

function inUseElsewhere(folder: string): RegistryError {
  return inUse(`Cairn runs on ${folder} already, perhaps in another container; end that first`)
}

function inUse(sentence: string): RegistryError {
  return new RegistryError('unavailable', sentence, { code: IN_USE })
}
