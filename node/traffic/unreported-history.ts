/**
 * The part of a node's history that the primary does not have yet: counts by the hour, and the spans in which the node did not run. It is
 * kept on disk, so it outlasts restarts and times without the primary. A report is written down before it is sent, and is repeated under its
 * id until a heartbeat with it is answered, so nothing counts twice. A crash loses the counts of the last few seconds.
 */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { z } from 'zod'
import {
  addCounts,
  addSenders,
  countedHourSchema,
  HISTORY_DAYS,
  MOST_REPORTED_HOURS,
  MOST_STOPS,
  type NodeCounts,
  type NodeHistoryNews,
  nodeHistorySchema,
} from '../../protocol/contract/wire/node-history.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { Disk } from '../disk/disk.js'
import { ifRefused } from '../disk/disk-refusal.js'

export interface UnreportedHistoryParts {
  dir: string
  disk: Pick<Disk, 'read' | 'replace'>
  /** Returns the counts since the process started. */
  counters: () => NodeCounts
  /** Returns the bytes that peers at other sites have sent since the last call. */
  takeSenders: () => (readonly [peer: string, bytes: number])[]
  /** undefined: the primary cannot be reached. */
  roundTripMs: () => number | undefined
  nowMs: () => number
}

/** `sample` must be called this often. */
export const SAMPLE_MS = 5_000
const HOUR_MS = 3_600_000
/** The pauses between two writes of the file, and between two reports. A long file is written less often. */
const WRITE_MS = { busy: 10_000, idle: 60_000, forEachHour: 100 }
const IDLE_REPORT_MS = 300_000
/** After so long without a sample, the process or its machine was paused. */
const PAUSED_MS = 30_000

/** `ranMs`: when the node was last known to run. */
const keptSchema = nodeHistorySchema.extend({ ranMs: z.number(), hours: z.array(countedHourSchema) })

export class UnreportedHistory {
  readonly #parts: UnreportedHistoryParts
  readonly #path: string
  #kept: z.output<typeof keptSchema>
  #sampled: NodeCounts = {}
  #writtenMs = Number.NEGATIVE_INFINITY
  #reportedMs = Number.NEGATIVE_INFINITY
  /** Something was counted since the last write, and since the last report. */
  readonly #isBusy = { writing: false, reporting: false }

  constructor(parts: UnreportedHistoryParts) {
    this.#parts = parts
    this.#path = join(parts.dir, 'history.json')
    this.#kept = { ranMs: parts.nowMs(), hours: [] }
  }

  async load(): Promise<void> {
    const kept = keptSchema.safeParse(jsonIn((await this.#parts.disk.read(this.#path)) ?? '')).data
    if (!kept) return
    this.#kept = kept
    this.#isBusy.reporting = true
    this.#noteRunning(0)
  }

  /** For the next heartbeat. */
  news(): NodeHistoryNews {
    this.#noteRunning(PAUSED_MS)
    const { report, stops } = this.#kept
    return { report, stops }
  }

  /** Call this when the primary has answered a heartbeat with these news. */
  heard({ report, stops }: NodeHistoryNews): void {
    if (this.#kept.report === report) this.#kept.report = undefined
    if (this.#kept.stops === stops) this.#kept.stops = undefined
  }

  /** Adds what has happened since the last call to the present hour. If it is time, it makes the next report and writes the file. */
  async sample(): Promise<void> {
    const nowMs = this.#count()
    const since = (ms: number) => Math.abs(nowMs - ms)
    const pauseMs = this.#isBusy.reporting ? WRITE_MS.busy : IDLE_REPORT_MS
    if (!this.#kept.report && since(this.#reportedMs) >= pauseMs) return await this.#makeReport(nowMs)
    const restMs = WRITE_MS[this.#isBusy.writing ? 'busy' : 'idle'] + this.#kept.hours.length * WRITE_MS.forEachHour
    if (since(this.#writtenMs) >= restMs) await this.#write(this.#kept)
  }

  async close(): Promise<void> {
    this.#count()
    await this.#write(this.#kept)
  }

  #count(): number {
    const nowMs = this.#noteRunning(PAUSED_MS)
    const counters = this.#parts.counters()
    const fresh = addCounts(counters, this.#sampled, -1)
    this.#sampled = counters
    if (Object.keys(fresh).length > 0) Object.assign(this.#isBusy, { writing: true, reporting: true })
    const roundTripMs = this.#parts.roundTripMs()
    if (roundTripMs !== undefined) Object.assign(fresh, { round_trips: 1, round_trip_ms: roundTripMs })

    const startMs = nowMs - (nowMs % HOUR_MS)
    const { hours } = this.#kept
    const { counts = {}, senders = [] } = (hours.at(-1)?.startMs === startMs ? hours.pop() : undefined) ?? {}
    hours.push({ startMs, counts: addCounts(counts, fresh), senders: addSenders(senders, this.#parts.takeSenders()) })
    if (hours.length > HISTORY_DAYS * 24) hours.shift()
    return nowMs
  }

  /** Notes a stop if the node was last seen running more than `leastMs` ago. Returns the present time. */
  #noteRunning(leastMs: number): number {
    const nowMs = this.#parts.nowMs()
    const { ranMs, stops = [] } = this.#kept
    this.#kept.ranMs = nowMs
    if (nowMs - ranMs <= leastMs) return nowMs
    const longestFirst = [...stops, { fromMs: ranMs, toMs: nowMs }].sort(
      (a, b) => b.toMs - b.fromMs - a.toMs + a.fromMs,
    )
    this.#kept.stops = longestFirst.slice(0, MOST_STOPS)
    return nowMs
  }

  async #makeReport(nowMs: number): Promise<void> {
    const report = { id: randomUUID(), hours: this.#kept.hours.splice(0, MOST_REPORTED_HOURS) }
    this.#reportedMs = nowMs
    this.#isBusy.reporting = this.#kept.hours.length > 0
    try {
      await this.#write({ ...this.#kept, report })
    } finally {
      this.#kept.report = report
    }
  }

  async #write(kept: z.output<typeof keptSchema>): Promise<void> {
    this.#writtenMs = kept.ranMs
    this.#isBusy.writing = false
    await this.#parts.disk.replace(this.#path, JSON.stringify(kept)).catch(ifRefused)
  }
}
