/** Limits the length of a body, and ends it when a signal is aborted, even while it waits for the next chunk. */
import { RegistryError } from './errors.js'

/** Throws `too_large`, or the signal's reason. If reading stops early, the body's iterator is closed. */
export async function* bounded(
  body: AsyncIterable<Uint8Array>,
  limit: number,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const iterator = body[Symbol.asyncIterator]()
  let size = 0
  let ended = false
  let interrupt: ((reason: unknown) => void) | undefined
  const abort = (): void => interrupt?.(signal?.reason)
  signal?.addEventListener('abort', abort)
  try {
    for (;;) {
      signal?.throwIfAborted()
      const next = await new Promise<IteratorResult<Uint8Array>>((resolve, reject) => {
        interrupt = reject
        iterator.next().then(resolve, reject)
      })
      ended = next.done === true
      if (next.done) return
      size += next.value.length
      if (size > limit) throw new RegistryError('too_large', `The body is larger than ${limit} bytes`)
      yield next.value
    }
  } finally {
    signal?.removeEventListener('abort', abort)
    // This is not awaited, because an iterator that hangs in next() answers return() only after that. Nobody needs its errors.
    if (!ended) void iterator.return?.().then(undefined, () => undefined)
  }
}
