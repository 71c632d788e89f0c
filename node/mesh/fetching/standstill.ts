/**
 * Decides what a transfer does when no source has the missing pieces. Pieces that have arrived are kept, and the search for sources
 * restarts every second, until no piece has arrived for a minute, or for ten seconds in which the primary was reachable: it does not have
 * them either. A transfer without a single piece fails at once.
 */
import type { TimerClock } from '../../../protocol/runtime/clock.js'

/** A transfer fails when no piece has arrived for this long. */
export const STANDSTILL_MS = 60_000
/** The same, while the primary is reachable. */
const REACHABLE_MS = 10_000
const RETRY_MS = 1000
/** The home asks the primary first; other nodes leave it this much time, or all of them would fetch the same pieces. */
const GRACE_MS = 2500

export interface StandstillParts {
  clock: TimerClock
  /** True if the primary has answered something within so many milliseconds. */
  hasAnswered: (withinMs: number) => boolean
  /** Starts the search for sources again. */
  retry: () => void
}

export class Standstill {
  readonly #parts: StandstillParts
  /** When the last piece arrived. */
  #arrivedMs: number | undefined
  #cancel: (() => void) | undefined
  #isActive = false
  #hasStood = false
  /** When the primary was first reachable again. */
  #backMs: number | undefined

  constructor(parts: StandstillParts) {
    this.#parts = parts
  }

  /** No source has had the missing pieces since the last one arrived. */
  get isActive(): boolean {
    return this.#isActive
  }

  /** The transfer has stood still at least once. */
  get hasStood(): boolean {
    return this.#hasStood
  }

  /** True if a node that is not the home may fetch from the primary after a standstill. */
  get isGraceOver(): boolean {
    return this.#backMs !== undefined && this.#parts.clock.now() - this.#backMs >= GRACE_MS
  }

  arrived(): void {
    this.#arrivedMs = this.#parts.clock.now()
    this.#isActive = false
  }

  /** Schedules a retry. False: the transfer has failed. */
  wait(): boolean {
    const { clock, hasAnswered, retry } = this.#parts
    if (this.#arrivedMs === undefined) return false
    // The primary's return from an earlier outage says nothing about this one.
    if (!this.#isActive) this.#backMs = undefined
    const nowMs = clock.now()
    const askedSinceMs = Math.max(this.#backMs ?? Number.POSITIVE_INFINITY, this.#arrivedMs)
    if (nowMs - this.#arrivedMs >= STANDSTILL_MS || nowMs - askedSinceMs >= REACHABLE_MS) return false
    this.#isActive = true
    this.#hasStood = true
    this.#cancel ??= clock.after(RETRY_MS, () => {
      this.#cancel = undefined
      // A node notices an outage late, so an answer from before the standstill says nothing.
      const isBack = hasAnswered(clock.now() - (this.#arrivedMs ?? 0))
      this.#backMs = isBack ? (this.#backMs ?? clock.now()) : undefined
      retry()
    })
    return true
  }

  close(): void {
    this.#cancel?.()
  }
}
