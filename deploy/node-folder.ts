/**
 * The data folder of a temporary node. A process that is killed leaves its folder behind, with the tokens in it, so each new one removes
 * the folders that no process has locked.
 */
import { existsSync } from 'node:fs'
import { lstat, readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { TEMPORARY_LOCK, TEMPORARY_PREFIX, withTemporaryFolder } from './ephemeral.js'
import { lockFolder } from './folder-lock.js'

/** LevelDB writes this file once it has the lock. A folder without it may be new, or belong to a release that takes no lock. */
const ONCE_LOCKED = 'CURRENT'

export function withNodeFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
  return withTemporaryFolder(async (folder) => {
    const lock = await lockFolder(folder, TEMPORARY_LOCK).catch(() => undefined)
    const tidying = removeAbandoned(dirname(folder))
    try {
      return await use(folder)
    } finally {
      await tidying
      await lock?.release()
    }
  })
}

/** Never rejects, since the folders of earlier nodes must not fail this one. */
async function removeAbandoned(parent: string): Promise<void> {
  for (const name of await readdir(parent).catch(() => []))
    if (name.startsWith(TEMPORARY_PREFIX)) await removeIfAbandoned(join(parent, name)).catch(() => undefined)
}

async function removeIfAbandoned(folder: string): Promise<void> {
  const found = await lstat(folder)
  const isOwn = found.isDirectory() && found.uid === (process.getuid?.() ?? found.uid)
  if (!isOwn || !existsSync(join(folder, TEMPORARY_LOCK, ONCE_LOCKED))) return
  const lock = await lockFolder(folder, TEMPORARY_LOCK)
  if (!lock) return
  await lock.release()
  await rm(folder, { recursive: true, force: true })
}
