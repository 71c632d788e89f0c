/** Sets up the caches of a primary or a node from its settings. */
import { join } from 'node:path'
import { IndexFile } from '../../http/index-file.js'
import type { PartSettings } from '../../process/settings.js'
import { type CacheShares, cacheShares } from '../../runtime/cache-memory.js'
import type { Lifetime } from '../../runtime/lifetime.js'
import { memos } from '../../runtime/memo.js'

export interface OpenCaches {
  memory: CacheShares
  indexFile: IndexFile | undefined
}

const INDEX_FILE_BYTES = 2 * 1024 ** 3

/** `diskBytes`: a lower limit for the file of rendered indexes than the usual one. */
export async function openCaches(
  { data, cacheMemory }: Pick<PartSettings, 'data' | 'cacheMemory'>,
  life: Lifetime,
  diskBytes = INDEX_FILE_BYTES,
): Promise<OpenCaches> {
  const memory = cacheShares(cacheMemory)
  memos.limit = memory.memos
  const indexFile = await IndexFile.open(join(data, 'rendered-indexes'), Math.min(diskBytes, INDEX_FILE_BYTES))
  if (indexFile) life.onClose(() => indexFile.close())
  return { memory, indexFile }
}
