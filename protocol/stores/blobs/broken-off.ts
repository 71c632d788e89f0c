/** Tells a body that broke off from a store that failed: an upload in several requests keeps the bytes that arrived before. */
import { RegistryError } from '../../runtime/errors.js'

/** The body failed, not the store. The caller gets the cause. */
export class BrokenOff extends Error {}

/**
 * Yields the chunks and, if the body breaks off, the error as the last item. A body over its limit still throws, because none of it is
 * kept.
 */
export async function* untilBroken(
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array | BrokenOff, void, undefined> {
  try {
    yield* body
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'too_large') throw error
    yield new BrokenOff('the body of an upload ended early', { cause: error })
  }
}
