/** Finds the load that a registry holds: reads every address once, then raises the number of connections until replies fail or get slow. */
import type { LoadAddress } from './addresses.js'
import { type LoadResult, type LoadTarget, sendLoad } from './load.js'

export interface RampLimits {
  /** The duration of each step. */
  seconds: number
  /** The most connections. */
  connections: number
}

export interface RampResult {
  /** Each address once, so caches do not help. */
  first: LoadResult
  /** The number of addresses for which the first reads had no time. */
  unread: number
  /** Only over the addresses that have answered. The last step may be one that the registry did not hold. Empty if the first reads failed. */
  steps: LoadResult[]
}

export const SLOW_P99_MS = 1000
const FAILED_SHARE = 0.01
const FIRST_CONNECTIONS = 4
/** The first reads may take as long as this many steps. */
const FIRST_STEPS = 6

export async function rampUp(
  target: LoadTarget,
  addresses: readonly LoadAddress[],
  { seconds, connections: most }: RampLimits,
): Promise<RampResult> {
  const waiting = shuffled(addresses)
  const firstLimits = { connections: Math.min(most, FIRST_CONNECTIONS), seconds: FIRST_STEPS * seconds }
  const first = await sendLoad(target, () => waiting.pop(), firstLimits)
  const unread = waiting.length
  if (hasFailed(first)) return { first, unread, steps: [] }
  const known = [...first.answered]
  // A tenth of the addresses gets nearly half of the requests.
  const draw = () => known[Math.floor(known.length * Math.random() ** 3)]
  const steps: LoadResult[] = []
  for (let connections = 1; ; connections = Math.min(most, 4 * connections)) {
    const step = await sendLoad(target, draw, { connections, seconds })
    steps.push(step)
    if (connections === most || !isHeld(step)) break
  }
  return { first, unread, steps }
}

export function isHeld(result: LoadResult): boolean {
  return !hasFailed(result) && result.p99Ms <= SLOW_P99_MS
}

export function hasFailed({ requestsPerSecond, failedShare }: LoadResult): boolean {
  return !(requestsPerSecond > 0 && failedShare <= FAILED_SHARE)
}

function shuffled<T>(items: readonly T[]): T[] {
  return items
    .map((item) => ({ item, place: Math.random() }))
    .sort((a, b) => a.place - b.place)
    .map(({ item }) => item)
}
