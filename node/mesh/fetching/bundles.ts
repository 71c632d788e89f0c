/**
 * Combines requests for small blobs: those made to one peer in the same turn of the event loop share a request. While earlier requests
 * to it are in flight, further ones are gathered for a few milliseconds, but never for a round trip.
 */

import type { Digest } from '../../../protocol/contract/records/files.js'
import {
  type BundleAsk,
  type BundledBlob,
  MAX_BUNDLE_BLOBS,
  MAX_BUNDLE_BYTES,
  type SwarmAsk,
} from '../../../protocol/contract/wire/swarm.js'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

/**
 * Yields blobs in the order in which the peer sends them; `place` is an index into the request's digests. `bytes` is the size of all of
 * them together.
 */
export type SendBundle = (
  peer: string,
  ask: BundleAsk,
  bytes: number,
  signal: AbortSignal,
) => AsyncIterable<BundledBlob>

/** With this many requests in flight, the next one waits until one of them has ended, or for `GATHER_MS` at most. */
const AT_ONCE = 2
const GATHER_MS = 10

export class BundledRequests {
  readonly #send: SendBundle
  readonly #clock: TimerClock
  readonly #lines = new Map<string, BundleQueue>()

  constructor(send: SendBundle, clock: TimerClock) {
    this.#clock = clock
    this.#send = send
  }

  /** Returns the blob unverified. Throws `missing` if the peer does not have it. `mixesScopes`: other scopes share the request. */
  get(peer: string, ask: SwarmAsk, bytes: number, signal: AbortSignal, mixesScopes = false): Promise<Uint8Array> {
    const { digest, scope, fetch, cutOff, guess } = ask
    const key = `${peer} ${fetch} ${cutOff} ${guess} ${mixesScopes ? '' : scope}`
    const send: Send = (wanted, ...rest) => {
      const [digests, scopes] = [wanted.map((one) => one.digest), wanted.map((one) => one.scope)]
      return this.#send(
        peer,
        { scope: scopes[0] ?? scope, fetch, cutOff, ...(guess && { guess }), digests, ...(mixesScopes && { scopes }) },
        ...rest,
      )
    }
    const line = this.#lines.get(key) ?? new BundleQueue(send, this.#clock, () => this.#lines.delete(key))
    this.#lines.set(key, line)
    return new Promise((resolve, reject) =>
      line.join(new WantedBlob({ digest, scope, bytes, signal, resolve, reject })),
    )
  }
}

type Send = (wanted: readonly WantedBlob[], bytes: number, signal: AbortSignal) => AsyncIterable<BundledBlob>

/** Queue of small blobs wanted from one peer. */
class BundleQueue {
  readonly #send: Send
  readonly #clock: TimerClock
  readonly #onEmpty: () => void
  #waiting: WantedBlob[] = []
  #running = 0
  #gathering = false
  #cancelTimer: (() => void) | undefined

  constructor(send: Send, clock: TimerClock, onEmpty: () => void) {
    this.#clock = clock
    this.#send = send
    this.#onEmpty = onEmpty
  }

  join(wanted: WantedBlob): void {
    this.#waiting.push(wanted)
    if (this.#gathering) return
    this.#gathering = true
    setImmediate(() => {
      this.#gathering = false
      this.#next()
    })
  }

  #next(most = AT_ONCE): void {
    this.#waiting = this.#waiting.filter(({ over }) => !over)
    while (this.#waiting.length > 0 && this.#running < most) {
      this.#running++
      void this.#exchange(takeBatch(this.#waiting)).then(() => {
        this.#running--
        this.#next()
      })
    }
    if (this.#waiting.length > 0)
      this.#cancelTimer ??= this.#clock.after(GATHER_MS, () => this.#next(Number.POSITIVE_INFINITY))
    else {
      this.#cancelTimer?.()
      this.#cancelTimer = undefined
    }
    if (this.#running === 0 && !this.#gathering) this.#onEmpty()
  }

  /** Never rejects: each wanted blob is settled individually. */
  async #exchange(wanted: readonly WantedBlob[]): Promise<void> {
    const stop = new AbortController()
    for (const each of wanted)
      each.onGivenUp = () => {
        if (wanted.every(({ over }) => over))
          stop.abort(new RegistryError('unavailable', 'Nobody waits for it any more'))
      }
    let failure: unknown
    try {
      const bytes = wanted.reduce((sum, each) => sum + each.bytes, 0)
      for await (const blob of this.#send(wanted, bytes, stop.signal)) wanted[blob.place]?.arrive(blob.bytes)
    } catch (error) {
      failure = error
    }
    for (const each of wanted.filter(({ over }) => !over))
      each.fail(failure ?? new RegistryError('missing', 'The peer does not have the blob'))
  }
}

interface WantedBlobParts {
  digest: Digest
  scope: string
  bytes: number
  signal: AbortSignal
  resolve: (bytes: Uint8Array) => void
  reject: (reason: unknown) => void
}

/** A blob that a caller waits for, until it arrives, fails, or the caller gives up. */
class WantedBlob {
  readonly #parts: WantedBlobParts
  onGivenUp: () => void = () => undefined
  over = false

  constructor(parts: WantedBlobParts) {
    this.#parts = parts
    if (parts.signal.aborted) this.#giveUp()
    else parts.signal.addEventListener('abort', this.#giveUp, { once: true })
  }

  get digest(): Digest {
    return this.#parts.digest
  }

  get scope(): string {
    return this.#parts.scope
  }

  get bytes(): number {
    return this.#parts.bytes
  }

  arrive(bytes: Uint8Array): void {
    this.#end()
    this.#parts.resolve(bytes)
  }

  fail(reason: unknown): void {
    this.#end()
    this.#parts.reject(reason)
  }

  readonly #giveUp = (): void => {
    this.fail(this.#parts.signal.reason)
    this.onGivenUp()
  }

  #end(): void {
    this.over = true
    this.#parts.signal.removeEventListener('abort', this.#giveUp)
  }
}

/** Removes from the front as many blobs as fit into one request. */
function takeBatch(waiting: WantedBlob[]): WantedBlob[] {
  let [count, bytes] = [0, 0]
  for (const each of waiting) {
    bytes += each.bytes
    if (count > 0 && (count === MAX_BUNDLE_BLOBS || bytes > MAX_BUNDLE_BYTES)) break
    count++
  }
  return waiting.splice(0, count)
}
