/**
 * What a node has served and fetched in the last 30 days. It samples the counters of the process, so downloads do no further work. The sums
 * of each day (UTC) are kept on disk, and outlast restarts and times without the primary. A crash loses what came after the last `keep`.
 */
import { join } from 'node:path'
import { z } from 'zod'
import { type NodeTraffic, nodeTrafficSchema, type RecentTraffic } from '../../protocol/contract/wire/node-traffic.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { Disk } from '../disk/disk.js'
import { ifRefused } from '../disk/disk-refusal.js'

const DAYS = 30
const DAY_MS = 86_400_000
const COUNTERS = nodeTrafficSchema.keyof().options
const NOTHING: NodeTraffic = {
  toClients: 0,
  toPeers: 0,
  fromPrimary: 0,
  fromUpstreams: 0,
  fromPeers: 0,
  rebuilt: 0,
  patches: 0,
}
/** `days`: by the beginning of the day. */
const keptSchema = z.object({ since: z.iso.datetime(), days: z.record(z.string(), nodeTrafficSchema) })

export interface TrafficHistoryParts {
  dir: string
  disk: Pick<Disk, 'read' | 'replace'>
  /** Returns the bytes since the process started. */
  counters: () => NodeTraffic
  nowMs: () => number
}

export class TrafficHistory {
  readonly #parts: TrafficHistoryParts
  readonly #path: string
  #history: z.output<typeof keptSchema>
  #sampled = NOTHING
  #written = ''

  constructor(parts: TrafficHistoryParts) {
    this.#parts = parts
    this.#path = join(parts.dir, 'traffic.json')
    this.#history = { since: new Date(parts.nowMs()).toISOString(), days: {} }
  }

  /** Without a readable file, the period begins now. */
  async load(): Promise<void> {
    this.#written = (await this.#parts.disk.read(this.#path)) ?? ''
    this.#history = keptSchema.safeParse(jsonIn(this.#written)).data ?? this.#history
  }

  recent(): RecentTraffic {
    this.#sample()
    const { since, days } = this.#history
    return { since, ...Object.values(days).reduce((sum, day) => added(sum, day), NOTHING) }
  }

  async keep(): Promise<void> {
    this.#sample()
    const text = JSON.stringify(this.#history)
    if (text === this.#written) return
    if (await this.#parts.disk.replace(this.#path, text).then(() => true, ifRefused)) this.#written = text
  }

  #sample(): void {
    const [counters, nowMs] = [this.#parts.counters(), this.#parts.nowMs()]
    const [today, first] = [dayOf(nowMs), dayOf(nowMs - (DAYS - 1) * DAY_MS)]
    const days = Object.fromEntries(Object.entries(this.#history.days).filter(([day]) => day >= first))
    days[today] = added(days[today] ?? NOTHING, added(counters, this.#sampled, -1))
    this.#sampled = counters
    this.#history.days = days
    if (this.#history.since < first) this.#history.since = first
  }
}

function added(one: NodeTraffic, other: NodeTraffic, sign = 1): NodeTraffic {
  const sum = { ...one }
  for (const name of COUNTERS) sum[name] += sign * other[name]
  return sum
}

function dayOf(ms: number): string {
  return new Date(ms - (ms % DAY_MS)).toISOString()
}
