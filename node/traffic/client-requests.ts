/**
 * Counts the requests of package clients, and how long they waited. A wait lasts until the last byte of the reply. Only reads have one,
 * since the time of an upload is mostly the client's own. Probes and REST are left out, because they would hide what people get.
 */
import { type NodeCounts, WAIT_BOUNDS_MS } from '../../protocol/contract/wire/node-history.js'
import type { AccessLogEntry } from '../../protocol/http/dispatcher.js'
import { isRead } from '../../protocol/http/request.js'
import { TRAFFIC_SOURCES } from '../../protocol/process/observe/traffic.js'

type AnsweredRequest = Pick<AccessLogEntry, 'method' | 'path' | 'status' | 'ms' | 'source'>

const PROBES = new Set(['/health', '/ready', '/metrics'])
/** The last one stands for replies that are no file. */
const CAUSES: readonly string[] = [...TRAFFIC_SOURCES, 'other']

export class ClientRequests {
  /** Both since the start. */
  requests = 0
  failures = 0
  readonly #waitedMs = new Float64Array(CAUSES.length)
  readonly #waits = new Float64Array(WAIT_BOUNDS_MS.length)

  observe(request: AnsweredRequest): void {
    const { path, status, ms, source = 'other' } = request
    if (PROBES.has(path) || path.startsWith('/api/v1/')) return
    this.requests++
    if (status >= 500) this.failures++
    if (!isRead(request)) return
    const cause = CAUSES.includes(source) ? CAUSES.indexOf(source) : CAUSES.length - 1
    this.#waitedMs[cause] = (this.#waitedMs[cause] ?? 0) + ms
    let rank = 0
    while (rank < WAIT_BOUNDS_MS.length - 1 && ms > (WAIT_BOUNDS_MS[rank] ?? 0)) rank++
    this.#waits[rank] = (this.#waits[rank] ?? 0) + 1
  }

  /** The time that clients have waited since the start, by what they waited for. */
  get waited(): { source: string; ms: number }[] {
    return CAUSES.map((source, i) => ({ source, ms: Math.round(this.#waitedMs[i] ?? 0) }))
  }

  /** Everything since the start. */
  get counts(): NodeCounts {
    return {
      requests: this.requests,
      failures: this.failures,
      ...Object.fromEntries(this.waited.map(({ source, ms }) => [`${source}_ms`, ms])),
      ...Object.fromEntries(WAIT_BOUNDS_MS.map((bound, i) => [`within_${bound}`, this.#waits[i]])),
    }
  }
}
