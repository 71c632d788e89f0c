/** Counts references to blobs: those that are pinned or being read are not evicted. */

import type { Digest } from '../../contract/records/files.js'
import type { Bytes } from '../../runtime/bytes.js'
import { KeyCounts } from '../../runtime/key-counts.js'

export class InUse extends KeyCounts<Digest> {
  /** Wraps bytes so that they count as in use while they are read. */
  guarded(digest: Digest, bytes: Bytes): Bytes {
    const hold = () => this.hold(digest)
    const release = () => this.release(digest)
    return {
      ...(bytes.whole ? { whole: bytes.whole } : {}),
      size: bytes.size,
      source: bytes.source,
      part: (start, end, into) => bytes.part?.(start, end, into),
      read: async function* (range, signal) {
        hold()
        try {
          yield* bytes.read(range, signal)
        } finally {
          release()
        }
      },
    }
  }
}
