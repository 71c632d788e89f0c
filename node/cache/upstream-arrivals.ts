/**
 * The files that are being written to the cache on their way from an upstream. Behind a thin line, the record of such a file is here long
 * before its last byte. Further clients and sync policies then read along, so that the file does not cross the line twice.
 */
import { rangeWithin } from '../../protocol/blobs/disk-bytes.js'
import type { Bytes } from '../../protocol/blobs/store.js'
import { RegistryError } from '../../protocol/errors.js'
import type { Arrival } from '../../protocol/kinds/arrival.js'
import type { RecordedFile } from '../../protocol/records/files.js'

export class UpstreamArrivals {
  readonly #byPath = new Map<string, Arrival>()

  add(scope: string, path: string, arrival: Arrival): void {
    const key = `${scope}\0${path}`
    const forget = () => void (this.#byPath.get(key) === arrival && this.#byPath.delete(key))
    this.#byPath.set(key, arrival)
    arrival.done.then(forget, forget)
  }

  /** undefined: the file is not arriving. Parts come from `fetch`, because only the whole of an arrival can be verified. */
  open(file: RecordedFile, scope: string, fetch: () => Promise<Bytes>): Bytes | undefined {
    const { path, size, digest } = file
    const arrival = this.#byPath.get(`${scope}\0${path}`)
    if (arrival?.size !== size) return undefined
    return {
      size,
      source: 'upstream',
      async *read(range, signal) {
        const { start, end } = rangeWithin(size, range)
        if (end - start < size) return yield* (await fetch()).read(range, signal)
        yield* arrival.read({ start, end: end - 1 }, signal)
        if ((await arrival.done).digest !== digest)
          throw new RegistryError('unavailable', `${path} has changed at its upstream`, { retryAfter: 1 })
        yield* arrival.read({ start: end - 1, end }, signal)
      },
    }
  }
}
