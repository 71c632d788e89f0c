/**
 * Files that only their owner may read: by the mode 0600, and on Windows, which ignores modes, by an access list with the user alone.
 * What protects a file depends on the real system, so these functions do not follow the `platform` that a test acts as.
 */
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { chmodSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, relative } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Home } from './home.js'
import { windowsProgram } from './programs.js'

/** What a file allowed before it was made private: its mode, or on Windows the access list of its folder. */
export type FormerAccess = number | 'inherited'

/** Runs one of Windows's own programs, and returns its output. */
export type RunWindowsProgram = (name: string, args: string[]) => string

const IS_WINDOWS = process.platform === 'win32'
const RENAME_ATTEMPTS = 20
const RENAME_PAUSE_MS = 100

/** Replaces a file in one step. The new file is private before it holds anything. */
export function writePrivateFile(path: string, text: string, home: Home): void {
  // Several commands may write at once, and none must rename the file that another has only begun.
  const fresh = `${path}.${randomUUID()}.new`
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writeFileSync(fresh, '', { mode: 0o600, flag: 'wx' })
  try {
    makePrivate(fresh, home)
    writeFileSync(fresh, text, { flag: 'r+', flush: true })
    renameWhenFree(fresh, path)
  } finally {
    rmSync(fresh, { force: true })
  }
}

/** Makes a file or a folder private. On Windows, the files of such a folder inherit that. Throws if others may still read it. */
export function makePrivate(path: string, home: Home): void {
  const stats = statSync(path)
  if (!IS_WINDOWS) {
    if ((stats.mode & 0o077) !== 0) chmodSync(path, stats.mode & 0o700)
    return
  }
  try {
    restrictAccessList(path, stats.isDirectory(), running(home))
  } catch (cause) {
    // Some companies forbid icacls. A user's profile is closed to other users from the start.
    const inProfile = relative(home.home, path)
    if (inProfile.startsWith('..') || isAbsolute(inProfile))
      throw new RegistryError('invalid', `icacls could not close ${path} to other users`, { cause })
  }
}

/** Returns undefined if the file is private already, or has an access list of its own, which only an administrator could restore. */
export function formerAccess(path: string, home: Home): FormerAccess | undefined {
  const mode = statSync(path).mode & 0o777
  if (!IS_WINDOWS) return (mode & 0o077) === 0 ? undefined : mode
  try {
    return onlyInherits(path, running(home)) ? 'inherited' : undefined
  } catch {
    return undefined
  }
}

export function restoreAccess(path: string, access: FormerAccess, home: Home): void {
  if (access === 'inherited') running(home)('icacls.exe', [path, '/reset', '/q'])
  else chmodSync(path, access)
}

/** The first call removes the file's own entries, and the second those that it inherits. */
export function restrictAccessList(path: string, isFolder: boolean, run: RunWindowsProgram): void {
  // Unlike its name, the number of an account needs no domain controller, and does not depend on the console's code page.
  const answer = run('whoami.exe', ['/user', '/fo', 'csv', '/nh']).trim()
  const sid = /"(S-1-[\d-]+)"$/.exec(answer)?.[1]
  const account = sid === undefined ? answer : `*${sid}`
  run('icacls.exe', [path, '/reset', '/q'])
  run('icacls.exe', [path, '/inheritance:r', '/grant:r', `${account}:${isFolder ? '(OI)(CI)' : ''}F`, '/q'])
}

/** icacls marks an inherited entry with `(I)` in every language. */
export function onlyInherits(path: string, run: RunWindowsProgram): boolean {
  const entries = run('icacls.exe', [path]).match(/:\([A-Z]+\)/g) ?? []
  return entries.length > 0 && entries.every((entry) => entry === ':(I)')
}

function running(home: Home): RunWindowsProgram {
  const options = { encoding: 'utf8', stdio: 'pipe', timeout: 30_000, windowsHide: true } as const
  return (name, args) => execFileSync(windowsProgram(name, home), args, options)
}

/** Windows refuses to replace a file while a virus scanner or an indexer has it open. */
export function renameWhenFree(from: string, to: string): void {
  for (let attempt = 1; ; attempt++)
    try {
      renameSync(from, to)
      return
    } catch (error) {
      const isBusy = ['EPERM', 'EACCES', 'EBUSY'].includes((error as NodeJS.ErrnoException).code ?? '')
      if (!IS_WINDOWS || !isBusy || attempt === RENAME_ATTEMPTS) throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RENAME_PAUSE_MS)
    }
}
