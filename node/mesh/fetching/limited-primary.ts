/** The primary as one more source: its bytes count against the bandwidth limits, and small blobs come from it in bundles. */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { type TimerClock, wallClock } from '../../../protocol/runtime/clock.js'
import { deadlineBy } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BandwidthLimits } from '../bandwidth-limits.js'
import { BundledRequests } from './bundles.js'
import type { PrimaryBytes, ProbedPrimary } from './primary-bytes.js'
import { PRIMARY } from './request-plan.js'

/** Probes overlap: one that was lost in an outage is repeated by TCP ever more rarely, and one on a long line needs a handshake first. */
const PROBE = { everyMs: 750, deadlineMs: 3000 }

export class LimitedPrimary implements ProbedPrimary {
  readonly #primary: PrimaryBytes
  readonly #limits: BandwidthLimits
  readonly #clock: TimerClock
  readonly #bundles: BundledRequests
  #probedMs = Number.NEGATIVE_INFINITY

  constructor(primary: PrimaryBytes, limits: BandwidthLimits, clock: TimerClock = wallClock) {
    this.#primary = primary
    this.#limits = limits
    this.#clock = clock
    this.#bundles = new BundledRequests(async function* (_, ask, bytes, signal) {
      await limits.download(PRIMARY, bytes, signal)
      yield* primary.bundle(ask, signal, bytes)
    }, clock)
  }

  get reachable(): boolean {
    return this.#primary.reachable
  }

  get quietMs(): number {
    return this.#primary.quietMs ?? 0
  }

  /** Returns a whole small blob, unverified. Throws `unsupported` if the primary is too old for bundles. */
  async small({ digest, size }: StoredBlob, scope: string, signal: AbortSignal): Promise<Uint8Array> {
    const ask = { digest, scope, fetch: false }
    try {
      return await this.#bundles.get(PRIMARY, ask, size, signal, true)
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'missing')) throw error
      // An older primary looks for all blobs of a bundle in one scope.
      return this.#bundles.get(PRIMARY, ask, size, signal)
    }
  }

  /** Asks for one byte. Any answer makes the primary reachable again, which the next heartbeat would do only seconds later. */
  probe(stored: StoredBlob, scope: string, signal: AbortSignal): Promise<void> | undefined {
    const nowMs = this.#clock.now()
    if (Math.abs(nowMs - this.#probedMs) < PROBE.everyMs) return undefined
    this.#probedMs = nowMs
    return this.#firstByte(stored, scope, signal)
  }

  async #firstByte(stored: StoredBlob, scope: string, signal: AbortSignal): Promise<void> {
    const limited = deadlineBy((delayMs, call) => this.#clock.after(delayMs, call), PROBE.deadlineMs, signal)
    try {
      await collect(this.#primary.read(stored, scope, 0, 1, limited), 1)
    } catch {
      // The primary is still away.
    }
  }

  leaves(stored: StoredBlob, scope: string, signal?: AbortSignal): Promise<Uint8Array> {
    return this.#primary.leaves(stored, scope, signal)
  }

  async *read(
    stored: StoredBlob,
    scope: string,
    start: number,
    end: number,
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { signal: never } = new AbortController()
    for await (const chunk of this.#primary.read(stored, scope, start, end, signal)) {
      await this.#limits.download(PRIMARY, chunk.length, signal ?? never)
      yield chunk
    }
  }
}
