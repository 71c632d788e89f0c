/** Time as an argument: code that waits or measures takes a clock, so that a simulation runs hours of it in seconds. */
export interface TimerClock {
  /** Milliseconds since an arbitrary moment; only differences are meaningful. */
  now(): number
  /** Calls `call` once after the delay; the returned function cancels it. The timer does not keep the process alive. */
  after(delayMs: number, call: () => void): () => void
}

/** The machine's clock. */
export const wallClock: TimerClock = {
  now: Date.now,
  after: (delayMs, call) => {
    const timer = setTimeout(call, delayMs)
    timer.unref()
    return () => clearTimeout(timer)
  },
}

/**
 * Returns the time since 1970 for measuring ages. It ignores a step of the wall clock backwards, which would make old things young. It follows
 * a step forwards, because the steady clock stands still while the machine sleeps.
 */
export function neverBack(wallMs = () => Date.now(), steadyMs = () => performance.now()): () => number {
  let offsetMs = Number.NEGATIVE_INFINITY
  return () => {
    const [wall, steady] = [wallMs(), steadyMs()]
    offsetMs = Math.max(offsetMs, wall - steady)
    return Math.floor(steady + offsetMs)
  }
}

/** Resolves after the delay, or when the signal is aborted, without throwing. */
export function pause(clock: TimerClock, delayMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    const wake = (): void => {
      cancel()
      signal.removeEventListener('abort', wake)
      resolve()
    }
    const cancel = clock.after(delayMs, wake)
    signal.addEventListener('abort', wake, { once: true })
  })
}
