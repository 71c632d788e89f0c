/** Old blobs that no record names, for garbage collection to find. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import type { Company } from './company.js'
import { FOUNDED_AT } from './plan.js'

const GARBAGE_BYTES = 1000
const GARBAGE_SHARE = 0.2

/** Stops the company. `inspect` sees the store before the garbage is added. */
export async function addGarbage(
  { cairn, plan }: Company,
  inspect?: (blobs: DiskBlobs, folder: string) => Promise<void>,
): Promise<void> {
  await cairn.process.stop()
  const folder = join(cairn.dir, 'primary', 'store')
  const blobs = new DiskBlobs(folder, { now: () => Date.parse(FOUNDED_AT) })
  await blobs.start()
  try {
    await inspect?.(blobs, folder)
    const write = () => blobs.write(singleChunk(randomBytes(GARBAGE_BYTES)), { limit: GARBAGE_BYTES })
    for (let left = plan.sizes.versions * GARBAGE_SHARE; left > 0; left -= 1000)
      await Promise.all(Array.from({ length: Math.min(1000, left) }, write))
  } finally {
    await blobs.close()
  }
}
