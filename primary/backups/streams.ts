/** Streams that are checked while they are read, or worked on ahead of their reader. */
import { createHash } from 'node:crypto'
import type { Digest } from '../../protocol/contract/records/files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

type Chunks = AsyncGenerator<Uint8Array, void, undefined>

/** Reads the first chunk, so that bytes which are not there fail before anything is written. */
export async function begun(bytes: Chunks): Promise<Chunks> {
  const first = await bytes.next()
  return (async function* () {
    try {
      if (!first.done) yield first.value
      yield* bytes
    } finally {
      await bytes.return()
    }
  })()
}

/** Throws `corrupt` at the end if the bytes do not have this SHA-256. */
export async function* verified(bytes: AsyncIterable<Uint8Array>, digest: Digest, name = `The file ${digest}`): Chunks {
  const hash = createHash('sha256')
  for await (const chunk of bytes) {
    hash.update(chunk)
    yield chunk
  }
  if (hash.digest('hex') !== digest) throw new RegistryError('corrupt', `${name} is damaged`)
}

/**
 * Applies `work` to items as they arrive, some at the same time, and yields the results in the order of the items. `weigh`: an item can
 * count as several.
 */
export async function* ahead<T, R>(
  items: AsyncIterable<T> | Iterable<T>,
  atOnce: number,
  work: (item: T) => Promise<R>,
  weigh: (item: T) => number = () => 1,
): AsyncGenerator<R, void, undefined> {
  const running: { result: Promise<R>; weight: number }[] = []
  let weight = 0
  try {
    for await (const item of items) {
      const result = work(item)
      // A failure is thrown when the result is taken.
      result.catch(() => undefined)
      running.push({ result, weight: weigh(item) })
      weight += weigh(item)
      while (weight >= atOnce) {
        const first = running.shift()
        if (!first) break
        weight -= first.weight
        yield await first.result
      }
    }
    for (let next = running.shift(); next; next = running.shift()) yield await next.result
  } finally {
    await Promise.allSettled(running.map(({ result }) => result))
  }
}
