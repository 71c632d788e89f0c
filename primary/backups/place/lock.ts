/**
 * Keeps backups from being removed while others are made or read. Whoever uses the place leaves a file in `locks/` and renews it; a file
 * that is not renewed does not count any more. All times are those of the place, so clocks need not agree.
 */
import { randomBytes } from 'node:crypto'
import { readlink } from 'node:fs/promises'
import { hostname } from 'node:os'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isAlive } from '../../database/postgres/process.js'
import type { VaultFiles } from './files.js'

/**
 * Many can write and read backups at the same time; one alone can remove them. Readers need no right to write: nobody can remove anything
 * from a place that is read-only.
 */
export type VaultUse = 'write' | 'read' | 'prune'

const LOCKS = 'locks'
const RENEW_MS = 60_000
const STALE_MS = 10 * RENEW_MS

/** `work` gets a function that throws if the lock was lost. Throws `unavailable` if the place is in use. */
export async function withVaultLock<T>(
  files: VaultFiles,
  use: VaultUse,
  work: (check: () => void) => Promise<T>,
): Promise<T> {
  const host = await hostOfProcess()
  const own = `${LOCKS}/${use}-${randomBytes(6).toString('hex')}-${process.pid}-${host}`
  const renew = async () => {
    await files.write(own, singleChunk(new Uint8Array(0)))
    await files.settle()
  }
  let renewedMs = performance.now()
  const isLocked = await renew().then(
    () => true,
    (error: unknown) => {
      if (use !== 'read') throw error
      return false
    },
  )
  if (!isLocked) return await work(() => undefined)
  try {
    await refuseOthers(files, use, own, host)
    let renewing = Promise.resolve()
    const timer = setInterval(() => {
      renewing = renewing.then(renew).then(
        () => {
          renewedMs = performance.now()
        },
        () => undefined,
      )
    }, RENEW_MS).unref()
    try {
      return await work(() => {
        if (performance.now() - renewedMs > STALE_MS / 2)
          throw new RegistryError('unavailable', 'The place with the backups could not be reached for too long')
      })
    } finally {
      clearInterval(timer)
      await renewing
    }
  } finally {
    await files.delete(own).catch(() => undefined)
  }
}

/** Containers may share a host name, yet cannot see each other's processes, so the name includes the namespace of process ids. */
async function hostOfProcess(): Promise<string> {
  const namespace = (await readlink('/proc/self/ns/pid').catch(() => '')).replace(/\D/g, '')
  return `${hostname().replace(/[^\w.]/g, '_')}${namespace && `_ns${namespace}`}`
}

async function refuseOthers(files: VaultFiles, use: VaultUse, own: string, host: string): Promise<void> {
  const found: { path: string; writtenAtMs: number }[] = []
  for await (const file of files.list(LOCKS)) found.push(file)
  const nowMs = found.find(({ path }) => path === own)?.writtenAtMs ?? 0
  for (const { path, writtenAtMs } of found) {
    const [, other, pid, at] = /^locks\/(write|read|prune)-\w+-(\d+)-(.*)$/.exec(path) ?? []
    if (path === own || other === undefined || (use !== 'prune' && other !== 'prune')) continue
    const isOver = nowMs - writtenAtMs > STALE_MS || (at === host && !isAlive(Number(pid)))
    if (isOver) await files.delete(path)
    else
      throw new RegistryError('unavailable', `The backups are in use by process ${pid} on ${at}; try again later`, {
        code: 'backups_in_use',
      })
  }
}
