/**
 * The files that are being written to the cache on their way from an upstream. Behind a thin line, the record of such a file is here long
 * before its last byte. Further clients and sync policies then read along, so that the file does not cross the line twice.
 */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import { abortable } from '../../protocol/runtime/abortable.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Arrival } from '../../protocol/stores/arrival.js'
import { rangeWithin } from '../../protocol/stores/disk/disk-bytes.js'

/** uv gives up after 30 seconds without a byte. */
const [SMALL_REST_BYTES, SHORT_REST_MS] = [4 * 1024 * 1024, 15_000]
/** A download that has just begun counts as having brought this much. */
const FIRST_BYTES = 16 * 1024

/** A range of such a file waits for its end instead of crossing the line again. */
export function isNearlyHere(size: number | undefined, { bytes, ms }: Arrival['progress']): boolean {
  const rest = (size ?? Number.POSITIVE_INFINITY) - bytes
  return rest <= SMALL_REST_BYTES && (rest * ms) / Math.max(FIRST_BYTES, bytes) <= SHORT_REST_MS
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
          await untilDone(arrival, signal)
          signal?.throwIfAborted()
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
async function untilDone(arrival: Arrival, signal?: AbortSignal): Promise<void> {
  if (!isNearlyHere(arrival.size, arrival.progress)) return
  await arrival.awaitedDuring(signal ? abortable(arrival.done, signal) : arrival.done).catch(() => undefined)
}
