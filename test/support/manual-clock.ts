/** A clock that only the test moves. */
import { setImmediate } from 'node:timers/promises'
import type { TimerClock } from '../../protocol/runtime/clock.js'

export class ManualClock implements TimerClock {
  #nowMs = 0
  readonly #timers = new Set<{ dueMs: number; call: () => void }>()

  now(): number {
    return this.#nowMs
  }

  after(delayMs: number, call: () => void): () => void {
    const timer = { dueMs: this.#nowMs + delayMs, call }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  /** Lets time pass in which the process does not run, so that the timers are late. */
  skip(ms: number): void {
    this.#nowMs += ms
  }

  /** Fires the timers in their order, and lets promises settle before each. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms
    for (;;) {
      await setImmediate()
      const [next] = [...this.#timers].sort((a, b) => a.dueMs - b.dueMs)
      if (!next || next.dueMs > endMs) break
      this.#timers.delete(next)
      this.#nowMs = Math.max(this.#nowMs, next.dueMs)
      next.call()
    }
    this.#nowMs = endMs
  }
}
