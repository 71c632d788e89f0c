/** Counts the blobs of an incremental backup, each of them once. The memory that this takes follows the new blobs, not all of them. */

import type { Digest } from '../../protocol/contract/records/files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import type { AddedBlobs } from './blobs.js'
import type { RecordedBlob } from './contents/backup-contents.js'
import { NeededPaths } from './needed-paths.js'
import type { Vault } from './vault.js'

export type BlobTotal = Pick<AddedBlobs, 'count' | 'bytes' | 'lists'>

/** The blobs of a base together with those of the backup that builds on it. */
export async function totalOf(
  vault: Vault,
  base: BlobTotal,
  more: BlobTotal & Pick<AddedBlobs, 'added'>,
  signal?: AbortSignal,
): Promise<BlobTotal> {
  const lists = [...base.lists, ...more.lists]
  if (more.added === more.count) return { count: base.count + more.count, bytes: base.bytes + more.bytes, lists }
  // A blob that the place already had may be one of the base, or be left from a backup that was interrupted. Only the lists tell which.
  const pace = new GivingWay(signal)
  const each = async (names: readonly Digest[], visit: (blob: RecordedBlob) => void): Promise<void> => {
    for (const name of names) {
      for (const blob of await vault.list(name).catch(noBlobs)) visit(blob)
      signal?.throwIfAborted()
      if (pace.isDue) await pace.pause()
    }
  }
  const [listed, counted] = [new NeededPaths(), new NeededPaths()]
  const total = { count: base.count, bytes: base.bytes, lists }
  await each(more.lists, ({ digest }) => listed.add(digest))
  await each(base.lists, ({ digest }) => listed.has(digest) && counted.add(digest))
  await each(more.lists, ({ digest, size }) => {
    if (counted.has(digest)) return
    counted.add(digest)
    total.count++
    total.bytes += size
  })
  return total
}

/** A damaged list must not prevent a backup. `verify` and pruning report it. */
function noBlobs(error: unknown): RecordedBlob[] {
  if (error instanceof RegistryError && ['missing', 'corrupt'].includes(error.kind)) return []
  throw error
}
