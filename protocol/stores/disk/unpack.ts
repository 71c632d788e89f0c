/** Turns the packs of a store into single files, which releases without packs can read. A pack is removed after its blobs are durable. */
import { existsSync } from 'node:fs'
import type { Digest } from '../../contract/records/files.js'
import { removeFile } from '../blobs/descriptor.js'
import { digestOfBytes } from '../packs/format.js'
import type { Shelf } from './shelf.js'
import { storeAsFile } from './writing.js'

/** Files that are written at the same time, so that they share the disk's syncs. */
const AT_ONCE = 64

export async function unpack(shelf: Shelf): Promise<void> {
  const keep = async (digest: Digest): Promise<void> => {
    const bytes = await shelf.packs.unverified(digest)
    // Damaged bytes are kept for healing, unless that would replace a file.
    if (bytes && (digestOfBytes(bytes) === digest || !existsSync(shelf.layout.blob(digest))))
      await storeAsFile(shelf, digest, bytes)
  }
  await shelf.packs.drain(async (blobs) => {
    for (let at = 0; at < blobs.length; at += AT_ONCE) {
      const writes = blobs.slice(at, at + AT_ONCE).map(({ digest }) => keep(digest))
      await Promise.allSettled(writes)
      await Promise.all(writes)
    }
  })
  await removeFile(`${shelf.layout.packs}/spare`)
}
