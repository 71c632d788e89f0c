/**
 * Counts the requests of package clients, the files that they got, and how long they waited. A wait lasts until the last byte of the reply.
 * Only reads have one, since the time of an upload is mostly the client's own. Probes and REST are left out, because they would hide what
 * people get. A file that is downloaded in ranges, or resumed, counts once: with the request for its beginning.
 */
import { type NodeCounts, WAIT_BOUNDS_MS } from '../../protocol/contract/wire/node-history.js'
import type { AccessLogEntry } from '../../protocol/http/dispatcher.js'
import { type HttpRequest, isRead } from '../../protocol/http/request.js'
import { TRAFFIC_SOURCES, type TrafficCount } from '../../protocol/process/observe/traffic.js'

interface AnsweredRequest extends Pick<AccessLogEntry, 'method' | 'path' | 'status' | 'ms' | 'bytes' | 'source'> {
  readonly request: Pick<HttpRequest, 'headers'>
}

const PROBES = new Set(['/health', '/ready', '/metrics'])
/** The last one stands for replies that are no file. */
const CAUSES: readonly string[] = [...TRAFFIC_SOURCES, 'other']
/** The status of a reply that broke off. Download managers break off their first request on purpose. */
const CUT = 499
/** A client that asks for the first byte alone only wants the size. */
const FIRST_RANGE = /^bytes=0-(?!0$)/i

export class ClientRequests {
  /** Both since the start. */
  requests = 0
  failures = 0
  /** The files that clients got since the start, by where they came from. */
  readonly received: readonly TrafficCount[] = TRAFFIC_SOURCES.map((source) => ({ source, files: 0, bytes: 0 }))
  readonly #waitedMs = new Float64Array(CAUSES.length)
  readonly #waits = new Float64Array(WAIT_BOUNDS_MS.length)

  observe(request: AnsweredRequest): void {
    const { path, status, ms, source = 'other' } = request
    this.#countFile(request)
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
      ...Object.fromEntries(this.received.map(({ source, files }) => [`${source}_files`, files])),
      ...Object.fromEntries(this.received.map(({ source, bytes }) => [`${source}_bytes`, bytes])),
      ...Object.fromEntries(this.waited.map(({ source, ms }) => [`${source}_ms`, ms])),
      ...Object.fromEntries(WAIT_BOUNDS_MS.map((bound, i) => [`within_${bound}`, this.#waits[i]])),
    }
  }

  #countFile({ method, status, bytes, source, request }: AnsweredRequest): void {
    const count = source === undefined ? undefined : this.received.find((one) => one.source === source)
    const hasBody = status === 200 || status === 206 || (status === CUT && bytes > 0)
    if (count === undefined || method !== 'GET' || !hasBody) return
    const range = status === 200 ? undefined : request.headers.get('range')
    if (range === undefined || FIRST_RANGE.test(range)) count.files++
    count.bytes += bytes
  }
}
