/** The line that all hosts of a site share. Each direction is one queue, in which control messages wait behind bulk data. */

export interface LinkSpeed {
  /** Bytes per second in each direction. */
  rate: number
  latencyMs: number
}

export class SiteLine {
  readonly speed: LinkSpeed
  /** Bytes that have entered each direction, whether or not the receiver still wanted them. */
  readonly bytes = { in: 0, out: 0 }
  readonly #freeMs = { in: 0, out: 0 }

  constructor(speed: LinkSpeed) {
    this.speed = speed
  }

  /** Queues the bytes, and returns the time at which they reach the other end. */
  carry(direction: 'in' | 'out', bytes: number, nowMs: number): number {
    this.bytes[direction] += bytes
    this.#freeMs[direction] = Math.max(this.#freeMs[direction], nowMs) + (bytes * 1000) / this.speed.rate
    return this.#freeMs[direction] + this.speed.latencyMs
  }
}
