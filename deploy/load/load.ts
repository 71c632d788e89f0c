/** Sends reads to a registry over a fixed number of connections, for a limited time, and sums up the replies. It only sends GET. */
import { createHistogram } from 'node:perf_hooks'
import { connections as ownConnections } from '../connections.js'
import { dispatcherTo } from '../pool.js'
import type { LoadAddress } from './addresses.js'

export interface LoadTarget {
  url: string
  token: string | undefined
}

export interface LoadResult {
  connections: number
  /** Successful requests. */
  requestsPerSecond: number
  bytesPerSecond: number
  medianMs: number
  p99Ms: number
  /** The addresses that were answered with 200, each once. */
  answered: Set<LoadAddress>
  /** The number of other replies by their status, and of requests without a reply. */
  failures: Record<string, number>
  failedShare: number
  /** The share of the time in which this process was working. Near 1, the registry could have done more. */
  ownLoad: number
}

const REPLY_MS = 10_000
const LARGEST_REPLY_BYTES = 64 * 1024 * 1024
/** A registry that fails this often is left alone at once. */
const MOST_FAILURES = 1000

/** `next` gives the address of each request; undefined ends the load early. */
export async function sendLoad(
  { url, token }: LoadTarget,
  next: () => LoadAddress | undefined,
  { connections, seconds }: { connections: number; seconds: number },
): Promise<LoadResult> {
  const registry = new URL(url)
  const limits = { connections, maxResponseSize: LARGEST_REPLY_BYTES }
  const pool = dispatcherTo(registry, await ownConnections.proxyTo(registry), limits)
  const common = {
    'user-agent': 'cairn-bench',
    'accept-encoding': 'gzip',
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
  }
  const [startedMs, idle] = [performance.now(), performance.eventLoopUtilization()]
  const endMs = startedMs + seconds * 1000
  const microseconds = createHistogram()
  const answered = new Set<LoadAddress>()
  const failures: Record<string, number> = {}
  let [bytes, failed] = [0, 0]

  const ask = async (address: LoadAddress): Promise<string | undefined> => {
    const askedMs = performance.now()
    const headers = { ...address.headers, ...common }
    const { statusCode, body } = await pool.request({ method: 'GET', path: address.path, headers })
    for await (const chunk of body) bytes += (chunk as Buffer).length
    if (statusCode !== 200) return String(statusCode)
    microseconds.record(Math.ceil((performance.now() - askedMs) * 1000))
    answered.add(address)
    return undefined
  }
  const client = async (): Promise<void> => {
    while (performance.now() < endMs && failed < MOST_FAILURES) {
      const address = next()
      if (!address) return
      const failure = await ask(address).catch(() => 'no reply')
      if (failure === undefined) continue
      failures[failure] = (failures[failure] ?? 0) + 1
      failed++
    }
  }
  const cutOff = setTimeout(() => void pool.destroy(), seconds * 1000 + REPLY_MS)
  await Promise.all(Array.from({ length: connections }, client))
  const tookSeconds = (performance.now() - startedMs) / 1000
  const ownLoad = performance.eventLoopUtilization(idle).utilization
  clearTimeout(cutOff)
  await pool.destroy()
  const { count } = microseconds
  return {
    connections,
    requestsPerSecond: count / tookSeconds,
    bytesPerSecond: bytes / tookSeconds,
    medianMs: microseconds.percentile(50) / 1000,
    p99Ms: microseconds.percentile(99) / 1000,
    answered,
    failures,
    failedShare: failed / Math.max(1, failed + count),
    ownLoad,
  }
}
