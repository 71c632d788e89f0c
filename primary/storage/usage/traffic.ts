/**
 * Hourly traffic of the whole fleet: what this process sent to clients, and what nodes report with their heartbeats. Counts are written in
 * batches, so a crash may lose the last few seconds.
 */
import type pg from 'pg'
import { type TrafficCount, type TrafficSource, TrafficTally } from '../../../protocol/process/observe/traffic.js'
import type { DeletionClock } from '../../database/log/clock.js'

export type TrafficPart = 'primary' | 'node'

export interface HourOfTraffic extends TrafficCount {
  /** ISO 8601. */
  hour: string
  part: TrafficPart
}

const HOUR_MS = 3_600_000
const KEPT_DAYS = 400

export class FleetTraffic {
  /** Files that this process itself sent to clients. */
  readonly own = new TrafficTally()
  readonly #nodes = new TrafficTally()
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #nowMs: () => number
  readonly #clock: DeletionClock | undefined
  #cleanedDay = ''

  constructor(pool: Pick<pg.Pool, 'query'>, nowMs: () => number = Date.now, clock?: DeletionClock) {
    this.#pool = pool
    this.#nowMs = nowMs
    this.#clock = clock
  }

  /** Takes in the counts of a node's heartbeat. */
  report(counts: readonly TrafficCount[]): void {
    for (const count of counts) this.#nodes.add(count)
  }

  async flush(): Promise<void> {
    await this.#write('primary', this.own)
    await this.#write('node', this.#nodes)
    const day = new Date(this.#nowMs()).toISOString().slice(0, 10)
    if (day === this.#cleanedDay || this.#clock?.mayDelete === false) return
    await this.#pool.query(`delete from traffic where hour < $1::timestamptz - interval '${KEPT_DAYS} days'`, [day])
    this.#cleanedDay = day
  }

  /** Oldest first. Hours without traffic are left out. */
  async since(hours: number): Promise<HourOfTraffic[]> {
    await this.flush()
    const from = new Date(this.#hourMs() - (hours - 1) * HOUR_MS).toISOString()
    const { rows } = await this.#pool.query<{
      hour: Date
      part: TrafficPart
      source: TrafficSource
      files: string
      bytes: string
    }>({
      name: 'traffic_since',
      text: 'select hour, part, source, files, bytes from traffic where hour >= $1 order by hour, part, source',
      values: [from],
    })
    return rows.map(({ hour, part, source, files, bytes }) => ({
      hour: hour.toISOString(),
      part,
      source,
      files: Number(files),
      bytes: Number(bytes),
    }))
  }

  async #write(part: TrafficPart, tally: TrafficTally): Promise<void> {
    const counts = tally.take()
    if (counts.length === 0) return
    try {
      await this.#pool.query({
        name: 'traffic_flush',
        text: `insert into traffic as now (hour, part, source, files, bytes)
               select $1, $2, s, f, b from unnest($3::text[], $4::bigint[], $5::bigint[]) as t(s, f, b)
               on conflict (hour, part, source) do update set files = now.files + excluded.files, bytes = now.bytes + excluded.bytes`,
        values: [
          new Date(this.#hourMs()).toISOString(),
          part,
          counts.map(({ source }) => source),
          counts.map(({ files }) => files),
          counts.map(({ bytes }) => bytes),
        ],
      })
    } catch (error) {
      for (const count of counts) tally.add(count)
      throw error
    }
  }

  #hourMs(): number {
    return Math.floor(this.#nowMs() / HOUR_MS) * HOUR_MS
  }
}
