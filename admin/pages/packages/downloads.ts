/** Charts of downloads by day. The last bar is that of today. */
import type { z } from 'zod'
import type { statisticsShape } from '../../../protocol/rest/shapes/statistics.js'
import { COUNTS } from '../../charts/scale.js'
import { lastDays } from '../../charts/time-axis.js'
import { chartCard, timeChart } from '../../charts/time-chart.js'
import { type Html, html } from '../../html.js'
import { count, grouped } from '../../units.js'

export type DownloadStatistics = z.output<typeof statisticsShape>

export interface DownloadSeries {
  name: string
  values: readonly (number | null)[]
}

/** `days`: days without downloads may be missing. */
export function countsByDay(days: DownloadStatistics['days'], length: number, nowMs: number): number[] {
  const counts = new Map(days.map(({ day, count: times }) => [Date.parse(day), times]))
  const { startMs, stepMs } = lastDays(length, nowMs)
  return Array.from({ length }, (_, i) => counts.get(startMs + i * stepMs) ?? 0)
}

/** Most files are downloaded on few days, so the other days get no tooltip and no row, which keeps the page small. */
export function downloadChart(days: DownloadStatistics['days'], length: number, nowMs: number): Html {
  if (days.length === 0) return html`<p class="note">No downloads in ${length} days.</p>`
  return chartOf([{ name: 'Downloads', values: countsByDay(days, length, nowMs).map((times) => times || null) }], nowMs)
}

/** The chart below the sum of its period. */
export function downloadCard(series: readonly DownloadSeries[], nowMs: number): Html {
  const note = `Files that clients fetched in ${count(series[0]?.values.length ?? 0, 'day')}, at the primary and at nodes.`
  return chartCard({ title: 'Downloads', value: grouped(sumOf(series)), note }, chartOf(series, nowMs))
}

function chartOf(series: readonly DownloadSeries[], nowMs: number): Html {
  const length = series[0]?.values.length ?? 0
  return timeChart({
    label: `${count(sumOf(series), 'download')} in ${length} days`,
    kind: 'bars',
    slots: lastDays(length, nowMs),
    series: series.map((one) => ({ ...one, summary: grouped(sumOf([one])) })),
    unit: COUNTS,
  })
}

function sumOf(series: readonly DownloadSeries[]): number {
  return series.flatMap(({ values }) => values).reduce<number>((sum, value) => sum + (value ?? 0), 0)
}
