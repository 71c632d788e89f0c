/** Holds each chunk of a stream back until a limit of bandwidth lets it pass. */

/** On a thin line, a larger chunk would be followed by a silence that the other side takes for a failure. */
const SLICE_BYTES = 64 * 1024

export async function* paced(
  chunks: AsyncIterable<Uint8Array>,
  allow: (bytes: number) => Promise<void>,
): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += SLICE_BYTES) {
      const slice = chunk.subarray(at, at + SLICE_BYTES)
      await allow(slice.length)
      yield slice
    }
}
