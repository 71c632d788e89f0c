/** A semaphore with a bounded queue. */
import { RegistryError } from './errors.js'
import { Pulse } from './pulse.js'

export class Slots {
  readonly #most: number
  readonly #mostWaiting: number
  readonly #freed = new Pulse()
  #running = 0
  #waiting = 0

  constructor(most: number, mostWaiting: number) {
    this.#most = most
    this.#mostWaiting = mostWaiting
  }

  get idle(): boolean {
    return this.#running === 0 && this.#waiting === 0
  }

  /**
   * Throws `throttled` if the queue is full, or the signal's reason. Each successful `enter` needs a `leave` with the same `share`, the part
   * of a slot that the task takes. Its denominator must be a power of two, so that the sums are exact.
   */
  async enter(signal: AbortSignal, share = 1): Promise<void> {
    if (this.#running >= this.#most && this.#waiting >= this.#mostWaiting) {
      throw new RegistryError('throttled', 'Too many requests of this peer are waiting', { retryAfter: 1 })
    }
    this.#waiting++
    try {
      while (this.#running >= this.#most) {
        signal.throwIfAborted()
        await this.#freed.next({ signal })
      }
    } finally {
      this.#waiting--
    }
    signal.throwIfAborted()
    this.#running += share
  }

  leave(share = 1): void {
    this.#running -= share
    this.#freed.beat()
  }
}
