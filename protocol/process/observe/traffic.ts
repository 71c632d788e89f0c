/** Counts the files that clients downloaded, and their bytes, by the place that the bytes came from (the X-Cairn-Source header). */
import type { AccessLogEntry } from '../../http/dispatcher.js'

export const TRAFFIC_SOURCES = ['cache', 'peer', 'primary', 'upstream'] as const
export type TrafficSource = (typeof TRAFFIC_SOURCES)[number]

export interface TrafficCount {
  source: TrafficSource
  files: number
  bytes: number
}

type Answered = Pick<AccessLogEntry, 'method' | 'status' | 'bytes' | 'source'>

export class TrafficTally {
  /** What was observed since the start. `take` does not reset it. */
  readonly totals: readonly TrafficCount[] = TRAFFIC_SOURCES.map((source) => ({ source, files: 0, bytes: 0 }))
  readonly #counts = new Map<TrafficSource, TrafficCount>()

  /** Bytes from all sources since the start. */
  get bytes(): number {
    return this.totals.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  observe({ method, status, bytes, source }: Answered): void {
    const total = source === undefined ? undefined : this.totals.find((one) => one.source === source)
    if (total === undefined || method !== 'GET' || (status !== 200 && status !== 206)) return
    total.files++
    total.bytes += bytes
    this.add({ source: total.source, files: 1, bytes })
  }

  add({ source, files, bytes }: TrafficCount): void {
    const count = this.#counts.get(source) ?? { source, files: 0, bytes: 0 }
    count.files += files
    count.bytes += bytes
    this.#counts.set(source, count)
  }

  /** Removes and returns all counts. */
  take(): TrafficCount[] {
    const taken = [...this.#counts.values()]
    this.#counts.clear()
    return taken
  }
}
