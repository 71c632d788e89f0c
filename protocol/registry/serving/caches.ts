/** Sets up the caches of a primary or a node from its settings. */
import type { IndexFile } from '../../http/index-file.js'
import type { PartSettings } from '../../process/settings.js'
import { type CacheShares, cacheShares } from '../../runtime/cache-memory.js'
import type { Lifetime } from '../../runtime/lifetime.js'
import { memos } from '../../runtime/memo.js'
import { type LogWitness, openKeptIndexes, programDigest } from './kept-indexes.js'

export interface OpenCaches {
  memory: CacheShares
  indexFile: IndexFile | undefined
}

const INDEX_FILE_BYTES = 2 * 1024 ** 3

/** `diskBytes`: a lower limit for the file of rendered indexes than the usual one. */
export async function openCaches(
  { data, cacheMemory }: Pick<PartSettings, 'data' | 'cacheMemory'>,
  life: Lifetime,
  log: LogWitness,
  diskBytes = INDEX_FILE_BYTES,
): Promise<OpenCaches> {
  const memory = cacheShares(cacheMemory)
  memos.limit = memory.memos
  const maxBytes = Math.min(diskBytes, INDEX_FILE_BYTES)
  const indexFile = await openKeptIndexes({ data, maxBytes, program: await programDigest(), log, life })
  return { memory, indexFile }
}
