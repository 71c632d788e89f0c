/**
 * Runs a limited number of tasks at the same time. Clients take turns, and one client never has all of several places, so that somebody who asks for
 * much work does not keep others waiting.
 */
export class FairQueue {
  readonly #most: number
  /** Tasks that run now, by client. */
  readonly #running = new Map<string, number>()
  /** The client that waits for its turn the longest comes first. */
  readonly #waiting = new Map<string, (() => void)[]>()

  constructor(most: number) {
    this.#most = most
  }

  async run<T>(client: string, work: () => Promise<T>): Promise<T> {
    await new Promise<void>((start) => {
      this.#waiting.set(client, [...(this.#waiting.get(client) ?? []), start])
      this.#startNext()
    })
    try {
      return await work()
    } finally {
      const others = (this.#running.get(client) ?? 1) - 1
      if (others > 0) this.#running.set(client, others)
      else this.#running.delete(client)
      this.#startNext()
    }
  }

  #startNext(): void {
    const running = [...this.#running.values()].reduce((sum, count) => sum + count, 0)
    if (running === this.#most) return
    for (const [client, [start, ...others]] of this.#waiting) {
      const own = this.#running.get(client) ?? 0
      if (!start || own === Math.max(1, this.#most - 1)) continue
      this.#running.set(client, own + 1)
      // The next turn of this client comes after those of all others.
      this.#waiting.delete(client)
      if (others.length > 0) this.#waiting.set(client, others)
      start()
      return
    }
  }
}
