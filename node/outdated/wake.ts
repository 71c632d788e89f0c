/**
 * Notices that the process has not run for a while, because it was stopped or its machine slept. The requests that have queued up
 * meanwhile are read before any timer fires and before the primary's news, so each request looks at the clock itself.
 */
import type { TimerClock } from '../../protocol/runtime/clock.js'

export interface WakeWatchParts {
  /** The time of day, since the steady clock stands still while a machine sleeps. */
  wallMs: () => number
  clock: Pick<TimerClock, 'after'>
  onWake: (sleptMs: number) => void
}

const TICK_MS = 250
/** A shorter pause delays a revocation no more than its way to the node does. */
const ASLEEP_MS = TICK_MS + 1_000

export class WakeWatch {
  readonly #parts: WakeWatchParts
  #seen: { wallMs: number; busyMs: number } | undefined
  #cancel: (() => void) | undefined

  constructor(parts: WakeWatchParts) {
    this.#parts = parts
  }

  start(): void {
    this.#seen = { wallMs: this.#parts.wallMs(), busyMs: busyMs() }
    this.#tick()
  }

  close(): void {
    this.#cancel?.()
    this.#seen = undefined
  }

  /** Calls `onWake` if the process has slept since the last look. A process that was busy has not slept. */
  look(): void {
    const before = this.#seen
    const wallMs = this.#parts.wallMs()
    if (!before || Math.abs(wallMs - before.wallMs) < TICK_MS / 2) return
    this.#seen = { wallMs, busyMs: busyMs() }
    const sleptMs = wallMs - before.wallMs - (this.#seen.busyMs - before.busyMs)
    if (sleptMs > ASLEEP_MS) this.#parts.onWake(sleptMs)
  }

  #tick(): void {
    this.look()
    this.#cancel = this.#parts.clock.after(TICK_MS, () => this.#tick())
  }
}

function busyMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}
