/**
 * Runs alternative attempts at the same thing: the next one starts when a running one fails, or when the newest takes longer than
 * `staggerMs`. The first success wins, and the other attempts are aborted. Throws the last failure if all fail, or the signal's reason
 * when it is aborted. `extend` is asked whenever the first attempt is late, and may grant it another interval; it must not reject.
 */
import type { TimerClock } from './clock.js'

export type Attempt<T> = (signal: AbortSignal) => Promise<T>

export function staggered<T>(
  attempts: readonly Attempt<T>[],
  options: {
    staggerMs: number
    after: TimerClock['after']
    signal: AbortSignal
    extend?: (() => Promise<boolean>) | undefined
  },
): Promise<T> {
  const { staggerMs, after, signal, extend } = options
  return new Promise<T>((resolve, reject) => {
    const stop = new AbortController()
    let [begun, running] = [0, 0]
    let cancelTimer: (() => void) | undefined
    let isOver = false
    const end = (settle: () => void): void => {
      isOver = true
      cancelTimer?.()
      signal.removeEventListener('abort', abort)
      settle()
      if (running > 0) stop.abort(signal.reason ?? new Error('Another way was faster'))
    }
    const abort = (): void => end(() => reject(signal.reason))
    const reconsider = (): void =>
      void extend?.().then((isExtended) => {
        if (isOver || begun > 1) return
        if (isExtended) cancelTimer = after(staggerMs, reconsider)
        else begin()
      })
    const begin = (): void => {
      cancelTimer?.()
      const attempt = attempts[begun++]
      if (!attempt) return
      running++
      cancelTimer = after(staggerMs, extend && begun === 1 ? reconsider : begin)
      attempt(stop.signal).then(
        (value) => {
          running--
          end(() => resolve(value))
        },
        (error: unknown) => {
          running--
          if (stop.signal.aborted) return
          if (begun < attempts.length) begin()
          else if (running === 0) end(() => reject(error))
        },
      )
    }
    if (signal.aborted) return reject(signal.reason)
    if (attempts.length === 0) return reject(new Error('There are no attempts'))
    signal.addEventListener('abort', abort, { once: true })
    begin()
  })
}
