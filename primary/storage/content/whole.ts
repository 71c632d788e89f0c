/** Tells whether a store has the right bytes of a blob, without the blob's record. */
import { createHash } from 'node:crypto'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isUnreadable } from '../../../protocol/stores/blobs/descriptor.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'

/** Throws if the store does not answer. */
export async function isWhole(
  store: Pick<ContentStore, 'unverified'>,
  digest: Digest,
  signal?: AbortSignal,
): Promise<boolean> {
  const hash = createHash('sha256')
  try {
    for await (const chunk of store.unverified(digest, signal)) hash.update(chunk)
  } catch (error) {
    const isLost = error instanceof RegistryError && (error.kind === 'corrupt' || error.code === 'blob_missing')
    if (isLost || isUnreadable(error)) return false
    throw error
  }
  return hash.digest('hex') === digest
}
