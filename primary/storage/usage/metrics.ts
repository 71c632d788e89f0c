/** The metrics of storage. They come from the same functions as the replies of REST. A time that is not known has no sample. */
import type { MetricSample, Metrics } from '../../../protocol/process/observe/metrics.js'
import type { UsageHistoryParts } from './history.endpoints.js'
import { allQuotas, quotaForecasts } from './quota-forecasts.js'

export function observeUsage(
  { pool, metadata, disk, nowMs }: Pick<UsageHistoryParts, 'pool' | 'metadata' | 'disk' | 'nowMs'>,
  metrics: Metrics,
): void {
  metrics.gauge(
    'cairn_stored_bytes',
    'Space that the repositories use. A file counts once in each repository that has it.',
    async () => {
      const { rows } = await pool.query<{ bytes: string }>('select sum(stored_bytes) as bytes from repository_use')
      return Number(rows[0]?.bytes ?? 0)
    },
  )
  metrics.gauge(
    'cairn_daily_growth_bytes',
    'Growth of the stored files in a day, which the forecast of the disk rests on.',
    async () => (await disk()).growth_bytes_per_day ?? [],
  )
  metrics.gauge('cairn_disk_full_timestamp_seconds', 'When the disk with the data will be full.', async () =>
    secondsOf((await disk()).full_at),
  )
  metrics.gauge(
    'cairn_quota_full_timestamp_seconds',
    'When the first quota of a repository or project will be full.',
    async () => {
      const [first] = await quotaForecasts(pool, allQuotas(metadata), nowMs())
      return secondsOf(first?.full_at ?? null)
    },
  )
}

function secondsOf(time: string | null): number | MetricSample[] {
  return time === null ? [] : Math.floor(Date.parse(time) / 1000)
}
