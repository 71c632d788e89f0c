/**
 * A clock that keeps about real time while the process is idle, and nearly stands still while it is busy or paused. Peers that share a
 * process are paused together, and by the machine's clock each would take the others for late.
 */
import type { TimerClock } from '../../protocol/runtime/clock.js'

const TICK_MS = 10

export class TickingClock implements TimerClock {
  #nowMs = 0
  readonly #timers = new Set<{ dueMs: number; call: () => void }>()
  readonly #ticks = setInterval(() => this.#tick(), TICK_MS)

  now(): number {
    return this.#nowMs
  }

  after(delayMs: number, call: () => void): () => void {
    const timer = { dueMs: this.#nowMs + delayMs, call }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  stop(): void {
    clearInterval(this.#ticks)
  }

  #tick(): void {
    this.#nowMs += TICK_MS
    for (const timer of [...this.#timers]) if (timer.dueMs <= this.#nowMs && this.#timers.delete(timer)) timer.call()
  }
}
