/**
 * Lets a long job give way to requests. The job works in slices of a few milliseconds, and pauses after each. If the process had other work
 * during a pause, the pause goes on, up to nine times the slice. So the job has nearly all of an idle process, and a tenth of a busy one.
 */
import { setTimeout as delay } from 'node:timers/promises'

const SLICE_MS = 5
const PAUSE_MS = 1
const MOST_PAUSE_MS = 9 * SLICE_MS
/** Waking up from a pause takes less than this, so more activity was other work. */
const OTHER_WORK_MS = 0.25

export class GivingWay {
  readonly #signal: AbortSignal | undefined
  #sliceEndMs = performance.now() + SLICE_MS

  constructor(signal?: AbortSignal) {
    this.#signal = signal
  }

  /** Whether the slice is over, so that the job should call `pause`. */
  get isDue(): boolean {
    return performance.now() >= this.#sliceEndMs
  }

  /** Throws the reason of the signal. */
  async pause(): Promise<void> {
    const endMs = performance.now() + MOST_PAUSE_MS
    for (let ms = PAUSE_MS; ms > 0; ms = Math.min(2 * ms, endMs - performance.now())) {
      const before = performance.eventLoopUtilization()
      await delay(ms)
      this.#signal?.throwIfAborted()
      if (performance.eventLoopUtilization(before).active < OTHER_WORK_MS) break
    }
    this.#sliceEndMs = performance.now() + SLICE_MS
  }
}
