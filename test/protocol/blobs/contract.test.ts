import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import { contentStoreContract } from '../../contracts/content-store.js'
import { MemoryBlobs } from '../../support/memory-blobs.js'

contentStoreContract('memory', async () => ({
  blobs: new MemoryBlobs(),
  restart: async () => undefined,
  close: async () => undefined,
}))

contentStoreContract('disk', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-blobs-'))
  let blobs = new DiskBlobs(folder)
  await blobs.start()
  return {
    get blobs() {
      return blobs
    },
    restart: async () => {
      await blobs.close()
      blobs = new DiskBlobs(folder)
      await blobs.start()
    },
    close: async () => {
      await blobs.close()
      await rm(folder, { recursive: true })
    },
  }
})
