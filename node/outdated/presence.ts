/**
 * Tells a slow primary from an absent one. The link knows only whether the last exchange succeeded: none has when a node starts, and on a
 * line that is full, one fails while others go on. A primary that has proved its key on a connection which is still open is slow. One that
 * merely accepts connections is absent, because a proxy in front of a dead machine does the same. Such a proxy sends no bytes, so a
 * handshake whose answer is arriving is waited for a little longer.
 */

import { LONGEST_HANDSHAKE_MS } from '../../protocol/contract/trust/pinned.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'
import type { PrimaryLink } from '../link/link.js'

/** Time for a TLS handshake, also on a satellite line. */
export const HANDSHAKE_MS = 2_500
/** A primary that is connected counts as absent after it has sent nothing for this long. */
export const SILENCE_MS = 30_000
/** A process that keeps pausing must come to a decision all the same. */
const MOST_PROLONGATIONS = 2

export type WatchedLink = Pick<PrimaryLink, 'reachable' | 'isConnected' | 'isHandshakeArriving' | 'receivedBytes'>

export class PrimaryPresence {
  readonly #link: WatchedLink
  readonly #clock: TimerClock
  #isAwaited = true
  #isDoubting = false
  #prolongations = 0
  #cancel: (() => void) | undefined

  constructor(link: WatchedLink, clock: TimerClock) {
    this.#link = link
    this.#clock = clock
  }

  get isPresent(): boolean {
    return this.#isAwaited || (this.#link.reachable && !this.#isDoubting)
  }

  /** True while the link's word does not count, because it may come from bytes that waited while the node slept. */
  get isDoubting(): boolean {
    return this.#isDoubting
  }

  /** Waits for the primary as at a start, until `endDoubt` is called. */
  doubt(): void {
    this.#isDoubting = true
    this.#prolongations = 0
    this.expect()
  }

  /** Begins a running wait again, because the process has paused and could not hear the primary. */
  prolong(): void {
    if (this.#isAwaited && this.#prolongations++ < MOST_PROLONGATIONS) this.expect()
  }

  endDoubt(): void {
    this.#isDoubting = false
  }

  /** Counts the primary as present for a moment, and after that for as long as it shows signs of life. */
  expect(): void {
    this.#cancel?.()
    this.#isAwaited = true
    let [bytes, heardMs] = [this.#link.receivedBytes, this.#clock.now()]
    let waitedMs = 0
    const look = () => {
      const { receivedBytes, isConnected, isHandshakeArriving } = this.#link
      waitedMs += HANDSHAKE_MS
      if (receivedBytes !== bytes) [bytes, heardMs] = [receivedBytes, this.#clock.now()]
      this.#isAwaited = isConnected
        ? this.#clock.now() - heardMs < SILENCE_MS
        : isHandshakeArriving && waitedMs < LONGEST_HANDSHAKE_MS
      if (this.#isAwaited) this.#cancel = this.#clock.after(HANDSHAKE_MS, look)
    }
    this.#cancel = this.#clock.after(HANDSHAKE_MS, look)
  }

  /** From now on the link alone decides. */
  stopExpecting(): void {
    this.#cancel?.()
    this.#isAwaited = false
  }
}
