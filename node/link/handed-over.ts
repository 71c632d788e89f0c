/**
 * A file that is still arriving from an upstream crosses the line whole, and once for each node that asks. Behind a thin line, its record
 * is here long before its end. The rest then comes through the mesh: once for the site, and from a patch where one helps.
 */
import type { Bytes } from '../../protocol/blobs/store.js'
import type { StoredBlob } from '../../protocol/records/files.js'

export interface HandOverParts {
  /** Returns the file's record if this node has it by now. */
  record: () => Promise<StoredBlob | undefined>
  open: (blob: StoredBlob) => Promise<Bytes>
  now: () => number
}

const LOOK_MS = 500
/** A smaller or quicker rest is not worth a transfer, which fetches the first piece again. */
const [LEAST_BYTES, LEAST_MS] = [1_048_576, 3000]

/** The chunks stay valid. The caller compares their digest with the record. */
export async function* handedOver(
  stream: AsyncIterable<Uint8Array>,
  { record, open, now }: HandOverParts,
): AsyncGenerator<Uint8Array, void, undefined> {
  const begunMs = now()
  let lookMs = begunMs + LOOK_MS
  let start = 0
  let rest: Bytes | undefined
  for await (const chunk of stream) {
    yield chunk
    start += chunk.length
    if (now() < lookMs) continue
    const blob = await record()
    lookMs = blob ? Number.POSITIVE_INFINITY : now() + LOOK_MS
    // The site's home fetches the beginning again, so more than that must be left.
    if (!blob || blob.size - start < Math.max(LEAST_BYTES, start, (start * LEAST_MS) / (now() - begunMs))) continue
    // If the mesh cannot provide the file, the stream goes on.
    rest = await open(blob).catch(() => undefined)
    if (rest) break
  }
  for await (const chunk of rest?.read({ start, end: rest.size }) ?? []) yield Buffer.from(chunk)
}
