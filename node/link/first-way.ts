/** Tries the ways to a primary side by side, each with a head start over the next, so that one which swallows packets delays nothing much. */
import { type FailedWay, NoWayError, type Way } from './ways.js'

const HEAD_START_MS = 300
/** Going past a proxy is the last resort. */
const PROXY_HEAD_START_MS = 2_500

export interface WayAttempts<T> {
  attempt: (way: Way) => Promise<T>
  /** Gets the results of ways that succeed too late. */
  discard?: (result: T) => void
}

/** Throws `NoWayError` when all have failed. */
export function firstWay<T>(
  port: URL,
  ways: readonly Way[],
  { attempt, discard }: WayAttempts<T>,
): Promise<{ way: Way; result: T }> {
  return new Promise((resolve, reject) => {
    const failed: FailedWay[] = []
    let [begun, isFound] = [0, false]
    let timer: NodeJS.Timeout | undefined
    const isLastResort = (at: number) => ways[at - 1]?.isProxied === true && ways[at]?.isProxied === false
    const beginNext = (): void => {
      clearTimeout(timer)
      const way = ways[begun]
      if (failed.length === ways.length) reject(new NoWayError(port.origin, failed))
      if (!way || isFound) return
      timer = setTimeout(beginNext, isLastResort(++begun) ? PROXY_HEAD_START_MS : HEAD_START_MS)
      attempt(way).then(
        (result) => {
          clearTimeout(timer)
          if (isFound) return discard?.(result)
          isFound = true
          resolve({ way, result })
        },
        (error: unknown) => {
          if (failed.push({ way, error }) === begun) beginNext()
        },
      )
    }
    beginNext()
  })
}
