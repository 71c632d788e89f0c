/**
 * Prometheus metrics. On the hot path, requests are counted in plain arrays, which are converted to samples when the metrics are scraped.
 * No label is a path, a user or a repository, so the number of time series is limited. A value that cannot be read in time is left out:
 * the other metrics matter most while the database is away.
 */
import { collectDefaultMetrics, Registry as PromRegistry } from 'prom-client'
import { abortable } from '../../runtime/abortable.js'
import { deadline } from '../../runtime/deadline.js'

const BOUNDS_S = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 30]
const METHODS = new Set(['GET', 'HEAD', 'PUT', 'POST', 'PATCH', 'DELETE'])
const EVENT_LOOP_MS = 250
/** Prometheus gives up a scrape after 10 s. */
const READ_MS = 4_000

export interface MetricSample {
  labels: Record<string, string>
  value: number
}

type Reading = number | MetricSample[]
type ReadMetric = () => Reading | Promise<Reading>

interface Family {
  name: string
  help: string
  type: 'gauge' | 'counter'
  read: ReadMetric
  isForAuditors?: boolean
  /** The reading that is under way, which concurrent scrapes share. */
  reading?: Promise<Reading> | undefined
}

interface Series {
  labels: { method: string; status: number }
  buckets: number[]
  count: number
  sum: number
}

export class Metrics {
  readonly #registry = new PromRegistry()
  readonly #series = new Map<string, Series>()
  readonly #families: Family[] = []
  readonly #part: string

  constructor(part: 'primary' | 'node') {
    this.#part = part
    this.#registry.setDefaultLabels({ part })
    // The default interval of 10 ms would wake an idle process a hundred times per second.
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: EVENT_LOOP_MS })
    this.#registry.registerMetric(this.#histogram() as never)
  }

  request(method: string, status: number, ms: number): void {
    const known = METHODS.has(method) ? method : 'OTHER'
    const key = known + status
    let series = this.#series.get(key)
    if (!series) {
      series = { labels: { method: known, status }, buckets: BOUNDS_S.map(() => 0), count: 0, sum: 0 }
      this.#series.set(key, series)
    }
    const seconds = ms / 1000
    for (let i = BOUNDS_S.length - 1; i >= 0 && seconds <= (BOUNDS_S[i] ?? 0); i--)
      series.buckets[i] = (series.buckets[i] ?? 0) + 1
    series.count++
    series.sum += seconds
  }

  /** Adds a gauge, whose value is read each time the metrics are scraped. */
  gauge(name: string, help: string, read: ReadMetric): void {
    this.#families.push({ name, help, type: 'gauge', read })
  }

  /** Adds a gauge that only scrapes with an auditor's token get. */
  auditorsGauge(name: string, help: string, read: ReadMetric): void {
    this.#families.push({ name, help, type: 'gauge', read, isForAuditors: true })
  }

  counter(name: string, help: string, read: ReadMetric): void {
    this.#families.push({ name, help, type: 'counter', read })
  }

  /** Only auditors may know the hosts that the registry talks to. For others, samples with the label `host` are added up. */
  async text(isAuditor = false): Promise<string> {
    const own = new PromRegistry()
    own.setDefaultLabels({ part: this.#part })
    for (const family of this.#families) {
      const { name, help, type, isForAuditors } = family
      if (isForAuditors && !isAuditor) continue
      const get = async () => {
        const samples = await samplesOf(family)
        return { name, help, type, values: isAuditor ? samples : withoutHosts(samples) }
      }
      own.registerMetric({ name, get } as never)
    }
    return (await Promise.all([this.#registry.metrics(), own.metrics()])).join('\n')
  }

  get contentType(): string {
    return this.#registry.contentType
  }

  /** A histogram in the form that prom-client expects. */
  #histogram() {
    const name = 'http_request_duration_seconds'
    return {
      name,
      reset: () => this.#series.clear(),
      get: async () => ({
        name,
        help: 'Duration of HTTP requests.',
        type: 'histogram',
        aggregator: 'sum',
        values: [...this.#series.values()].flatMap((series) => [
          ...BOUNDS_S.map((le, i) => ({
            metricName: `${name}_bucket`,
            labels: { le, ...series.labels },
            value: series.buckets[i] ?? 0,
          })),
          { metricName: `${name}_bucket`, labels: { le: '+Inf', ...series.labels }, value: series.count },
          { metricName: `${name}_sum`, labels: series.labels, value: series.sum },
          { metricName: `${name}_count`, labels: series.labels, value: series.count },
        ]),
      }),
    }
  }
}

async function samplesOf(family: Family): Promise<MetricSample[]> {
  family.reading ??= Promise.resolve()
    .then(family.read)
    .finally(() => {
      family.reading = undefined
    })
  const reading = await abortable(family.reading, deadline(READ_MS)).catch(() => [])
  return typeof reading === 'number' ? [{ labels: {}, value: reading }] : reading
}

function withoutHosts(samples: readonly MetricSample[]): MetricSample[] {
  const sums = new Map<string, MetricSample>()
  for (const { labels: all, value } of samples) {
    const { host: _, ...labels } = all
    const key = JSON.stringify(labels)
    sums.set(key, { labels, value: value + (sums.get(key)?.value ?? 0) })
  }
  return [...sums.values()]
}
