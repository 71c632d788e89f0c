/** Turns heartbeats into the history of the fleet, and forgets what is too old. Nodes' clocks may be wrong, so all times are the primary's. */
import type pg from 'pg'
import type { NodeRecord } from '../../../protocol/contract/records/fleet.js'
import type { Heartbeat } from '../heartbeat.js'
import { offlineAfterMs } from '../node-views.js'
import { StoredCounts } from './counts.js'
import { StoredOutages } from './outages.js'
import { HOUR_MS } from './periods.js'

/** The last heartbeat before the node was shown as offline. */
export interface LastHeard {
  atMs: number
  heartbeat: Pick<Heartbeat, 'start'>
}

export class HistoryRecorder {
  readonly counts: StoredCounts
  readonly outages: StoredOutages
  readonly nowMs: () => number
  /** When each node was last heard, by the steady clock. It shows that a node was not silent when the wall clock has leapt. */
  readonly #heardMs = new Map<string, number>()

  constructor(pool: Pick<pg.Pool, 'query'>, nowMs: () => number) {
    this.nowMs = nowMs
    this.counts = new StoredCounts(pool)
    this.outages = new StoredOutages(pool)
  }

  /** Call this at the start. `lastRanMs`: when a primary last ran. */
  async resume(lastRanMs: number | undefined): Promise<void> {
    const nowMs = this.nowMs()
    await this.outages.begin(nowMs)
    // A short absence counts too, since a node takes a while to find the primary again.
    if (lastRanMs !== undefined && lastRanMs < nowMs) await this.outages.addAbsence({ fromMs: lastRanMs, toMs: nowMs })
  }

  /** `last`: given if this heartbeat ends an outage. */
  async hear(
    node: Pick<NodeRecord, 'id' | 'name'>,
    heartbeat: Pick<Heartbeat, 'history' | 'clockMs' | 'start' | 'site'>,
    last: LastHeard | undefined,
  ): Promise<void> {
    const nowMs = this.nowMs()
    const { history, clockMs = nowMs, start, site = node.name } = heartbeat
    const behindMs = nowMs - clockMs
    const wasLeap = performance.now() - (this.#heardMs.get(node.id) ?? Number.NEGATIVE_INFINITY) < offlineAfterMs(0)
    this.#heardMs.set(node.id, performance.now())
    if (last && !wasLeap) {
      const stops = (history?.stops ?? []).map(({ fromMs, toMs }) => ({
        fromMs: fromMs + behindMs,
        toMs: toMs + behindMs,
      }))
      // A node that was started again has run all the rest of the time only if it can tell when it was stopped.
      const hasRun = stops.length > 0 || (start !== undefined && start === last.heartbeat.start)
      await this.outages.add(node.id, { fromMs: last.atMs, toMs: nowMs, cause: hasRun ? 'cut_off' : 'silent' }, stops)
    }
    if (!history?.report) return
    const shiftMs = Math.round(behindMs / HOUR_MS) * HOUR_MS
    const hours = history.report.hours.map((hour) => ({ ...hour, startMs: hour.startMs + shiftMs }))
    await this.counts.add({ node: node.id, name: node.name, site }, history.report.id, hours, nowMs)
  }

  async forgetOld(): Promise<void> {
    for (const [node, ms] of this.#heardMs) if (performance.now() - ms > HOUR_MS) this.#heardMs.delete(node)
    await this.counts.forgetOld(this.nowMs())
    await this.outages.forgetOld(this.nowMs())
  }
}
