/**
 * Nodes pass on what they hear from the primary, for those that have lost their connection to it. To avoid that all of them publish the
 * same message at the same moment, each waits for a random time, and stays silent if another node was faster. A node that received a false
 * message asks other peers soon (news/follow.ts). A hub passes on even what others published first: its region has no other way to hear from the
 * primary.
 */
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import type { GossipVerdict } from './gossip.js'

export interface RebroadcastOptions {
  publish: (bytes: Uint8Array) => Promise<void>
  /** How many other nodes may be about to publish the same message. */
  others: () => number
  /** True if other nodes depend on this one for news. */
  isHub: boolean
  clock: TimerClock
  random: () => number
  onError: (error: unknown) => void
}

/**
 * Maximum delay per node that may publish: the first one publishes after about this time, and reaches most others before their delay is
 * over.
 */
const EACH_MS = 20
const MOST_MS = 500

export class Rebroadcast {
  readonly #options: RebroadcastOptions
  /** Messages waiting to be published, each with the function that cancels it. */
  readonly #scheduled = new Map<Uint8Array, () => void>()

  constructor(options: RebroadcastOptions) {
    this.#options = options
  }

  schedule(bytes: Uint8Array): void {
    const { publish, others, isHub, clock, random, onError } = this.#options
    const mostMs = isHub ? 0 : Math.min(MOST_MS, EACH_MS * others())
    const send = (): void => {
      void publish(bytes)
        .catch(onError)
        .finally(() => this.#scheduled.delete(bytes))
    }
    this.#scheduled.set(bytes, clock.after(random() * mostMs, send))
  }

  /** Decides about a message from a peer. `hear` decides if this node did not know it already. */
  async receive(bytes: Uint8Array, hear: (bytes: Uint8Array) => Promise<GossipVerdict>): Promise<GossipVerdict> {
    const known = this.#options.isHub ? 'accept' : 'ignore'
    if (this.#cancelKnown(bytes)) return known
    const verdict = await hear(bytes)
    // The same message may have come from the primary meanwhile.
    return this.#cancelKnown(bytes) ? known : verdict
  }

  /** True if this node knew the message; it need not publish it any more. */
  #cancelKnown(bytes: Uint8Array): boolean {
    for (const [message, cancel] of this.#scheduled) {
      if (Buffer.compare(message, bytes) !== 0) continue
      cancel()
      return this.#scheduled.delete(message)
    }
    return false
  }

  close(): void {
    for (const cancel of this.#scheduled.values()) cancel()
    this.#scheduled.clear()
  }
}
