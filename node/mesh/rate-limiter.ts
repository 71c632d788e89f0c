/** Limits bytes per second with a token bucket of a tenth of a second. The limit may depend on the time of day. */

import type { Bandwidth } from '../../protocol/process/settings.js'
import { Pulse } from '../../protocol/runtime/pulse.js'

/** Interval at which a waiting caller wakes up. */
const WAKE_MS = 250
const BUCKET_S = 0.1

export class RateLimiter {
  readonly #limit: Bandwidth
  readonly #now: () => number
  /** Time at which all granted bytes will have passed. */
  #freeMs = 0

  constructor(limit: Bandwidth, now: () => number) {
    this.#limit = limit
    this.#now = now
  }

  /**
   * Resolves when the bytes may pass, in the order of the calls. Throws the signal's reason. `waiting` is called from time to time
   * meanwhile.
   */
  async take(bytes: number, signal: AbortSignal, waiting?: () => void): Promise<void> {
    const nowMs = this.#now()
    const startMs = Math.max(this.#freeMs, nowMs - BUCKET_S * 1000)
    this.#freeMs = startMs + (bytes / bytesPerSecond(this.#limit, nowMs)) * 1000
    for (let leftMs = startMs - nowMs; leftMs > 0; leftMs = startMs - this.#now()) {
      signal.throwIfAborted()
      await new Pulse().next({ signal, timeoutMs: Math.min(leftMs, WAKE_MS) })
      waiting?.()
    }
    signal.throwIfAborted()
  }
}

/** The first time window that is open (UTC) decides, otherwise the general limit. */
export function bytesPerSecond({ general, windows }: Bandwidth, nowMs: number): number {
  const time = new Date(nowMs).toISOString().slice(11, 16)
  const open = windows.find(({ from, to }) => (from <= to ? time >= from && time < to : time >= from || time < to))
  return open?.bytesPerSecond ?? general
}
