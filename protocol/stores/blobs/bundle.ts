/**
 * Answers a request for several small blobs (wire/swarm.ts). Each blob is sent as soon as it has been read; blobs that are ready at the
 * same time are sent together. Blobs that are not here, are not small, or do not fit into the answer are omitted.
 */
import { setImmediate } from 'node:timers/promises'
import type { StoredBlob } from '../../contract/records/files.js'
import { type BundledBlob, MAX_BUNDLE_BYTES, MAX_BUNDLED_BYTES } from '../../contract/wire/swarm.js'

/** `wanted`: the records in the requested order; undefined for blobs that the peer may not have. */
export async function* bundle(
  wanted: readonly (StoredBlob | undefined)[],
  read: (stored: StoredBlob) => Promise<Uint8Array>,
): AsyncGenerator<BundledBlob[], void, undefined> {
  const ready: BundledBlob[] = []
  let wake = (): void => undefined
  let left = 0
  for (const [place, stored] of fitting(wanted)) {
    left++
    read(stored)
      .then(
        (bytes) => void ready.push({ place, bytes }),
        () => undefined,
      )
      .finally(() => {
        left--
        wake()
      })
  }
  while (left > 0 || ready.length > 0) {
    if (ready.length === 0)
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    // Wait for other reads that complete in the same turn of the event loop.
    await setImmediate()
    if (ready.length > 0) yield ready.splice(0)
  }
}

function fitting(wanted: readonly (StoredBlob | undefined)[]): [number, StoredBlob][] {
  let bytes = 0
  return [...wanted.entries()].flatMap(([place, stored]): [number, StoredBlob][] => {
    if (!stored || stored.size === 0 || stored.size > MAX_BUNDLED_BYTES) return []
    bytes += stored.size
    return bytes > MAX_BUNDLE_BYTES ? [] : [[place, stored]]
  })
}
