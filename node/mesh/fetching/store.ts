/** Where a node keeps blobs, as far as fetching and serving them needs it: the cache and its disk, or a simulation of them. */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Cache } from '../../../protocol/stores/cache/cache.js'
import type { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import type { PartialBlob } from '../../../protocol/stores/disk/partial.js'

export interface Store
  extends Pick<Cache, 'repairWith' | 'has' | 'open' | 'reserve' | 'keep' | 'take'>,
    Partial<Pick<Cache, 'ready'>> {
  readonly disk: Pick<DiskBlobs, 'piece'>
  partial(stored: StoredBlob): Promise<IncomingBlob>
}

/** A blob that arrives piece by piece. */
export type IncomingBlob = Pick<PartialBlob, 'learn' | 'write' | 'read' | 'has' | 'piece' | 'complete' | 'close'>
