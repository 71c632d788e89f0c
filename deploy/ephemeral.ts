/** A temporary folder, for nodes that leave nothing behind. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const TEMPORARY_PREFIX = 'cairn-node-'
/** The lock in a temporary node's folder. It is taken before the folder is claimed. */
export const TEMPORARY_LOCK = 'in-use'

/** Removes the folder when `use` has ended, even with an error. On Windows, a program's files stay open for a moment after its end. */
export async function withTemporaryFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), TEMPORARY_PREFIX))
  try {
    return await use(folder)
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 5 })
  }
}
