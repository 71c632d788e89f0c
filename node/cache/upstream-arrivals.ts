/**
 * The files that are being written to the cache on their way from an upstream. Behind a thin line, the record of such a file is here long
 * before its last byte. Further clients and sync policies then read along, so that the file does not cross the line twice.
 */
import { rangeWithin } from '../../protocol/blobs/disk-bytes.js'
import type { Bytes } from '../../protocol/blobs/store.js'
import { RegistryError } from '../../protocol/errors.js'
import type { Arrival } from '../../protocol/kinds/arrival.js'
import type { RecordedFile } from '../../protocol/records/files.js'

const SMALL_REST_BYTES = 4 * 1024 * 1024

/** A range of such a file waits for its end instead of crossing the line again. */
export function isNearlyHere(size: number | undefined, arrivedBytes: number): boolean {
  return size !== undefined && size - arrivedBytes <= SMALL_REST_BYTES
}

export class UpstreamArrivals {
  readonly #byPath = new Map<string, Arrival>()

  add(scope: string, path: string, arrival: Arrival): void {
    const key = `${scope}\0${path}`
    const forget = () => void (this.#byPath.get(key) === arrival && this.#byPath.delete(key))
    this.#byPath.set(key, arrival)
    arrival.done.then(forget, forget)
  }

  /** Resolves when the file has arrived, if little of it is missing. */
  async settled(scope: string, path: string): Promise<void> {
    const arrival = this.#byPath.get(`${scope}\0${path}`)
    if (arrival) await untilDone(arrival)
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
        if (end - start < size) {
          await untilDone(arrival)
          return yield* (await fetch()).read(range, signal)
        }
        yield* arrival.read({ start, end: end - 1 }, signal)
        if ((await arrival.done).digest !== digest)
          throw new RegistryError('unavailable', `${path} has changed at its upstream`, { retryAfter: 1 })
        yield* arrival.read({ start: end - 1, end }, signal)
      },
    }
  }
}

/** After a failure, the file is fetched like any other. */
async function untilDone(arrival: Arrival): Promise<void> {
  if (isNearlyHere(arrival.size, arrival.progress.bytes)) await arrival.whole().catch(() => undefined)
}
