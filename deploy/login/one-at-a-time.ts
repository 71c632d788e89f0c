/**
 * Lets jobs that share a home folder log in with a password one after the other. Each login replaces the previous one, which could otherwise
 * happen while that job is still getting its tokens. A person's login does not take part, because it may wait for minutes.
 */
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { cairnFolder, type Home } from '../platform/home.js'
import type { PasswordFlags } from './by-password.js'

/** A lock of this age was left by a job that has been killed. */
const STALE_MS = 60_000
const PAUSE_MS = 50

export async function oneLoginAtATime<Result>(
  { passwordStdin }: PasswordFlags,
  home: Home,
  work: () => Promise<Result>,
): Promise<Result> {
  if (!passwordStdin) return work()
  mkdirSync(cairnFolder(home), { recursive: true, mode: 0o700 })
  const lock = join(cairnFolder(home), 'login.lock')
  const release = (): void => rmSync(lock, { force: true })
  while (!take(lock)) {
    const sinceMs = statSync(lock, { throwIfNoEntry: false })?.mtimeMs
    if (sinceMs !== undefined && Math.abs(Date.now() - sinceMs) > STALE_MS) release()
    else await delay(PAUSE_MS)
  }
  try {
    return await work()
  } finally {
    release()
  }
}

function take(lock: string): boolean {
  try {
    writeFileSync(lock, '', { flag: 'wx' })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}
