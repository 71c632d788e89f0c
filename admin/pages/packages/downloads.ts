/** Downloads by day as a small chart, with the figures in a table behind it. */
import type { z } from 'zod'
import type { statisticsShape } from '../../../protocol/rest/shapes/statistics.js'
import { type Html, html } from '../../html.js'
import { numbers, row, table } from '../../table.js'
import { count } from '../../units.js'
export type DownloadStatistics = z.output<typeof statisticsShape>

const DAY_MS = 86_400_000
const HEIGHT = 40
const BAR = 4

/** `days`: days without downloads may be missing. The last bar is that of today. */
export function downloadChart(days: DownloadStatistics['days'], length: number, nowMs: number): Html {
  const counts = new Map(days.map(({ day, count: times }) => [day, times]))
  const most = Math.max(1, ...counts.values())
  const bars = Array.from({ length }, (_, i) => {
    const day = new Date(nowMs - (length - 1 - i) * DAY_MS).toISOString().slice(0, 10)
    const height = Math.ceil(((counts.get(day) ?? 0) / most) * HEIGHT)
    return height > 0 && html`<rect x="${i * BAR}" y="${HEIGHT - height}" width="${BAR - 1}" height="${height}"/>`
  })
  const all = days.reduce((sum, { count: times }) => sum + times, 0)
  return html`<svg class="chart" viewBox="0 0 ${length * BAR} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label="${count(all, 'download')} in ${length} days, at most ${most} on one day">${bars}</svg>
<details class="more"><summary>By day</summary>${table(
    ['Day', numbers('Downloads')],
    days.toReversed().map((one) => row(one.day, one.count)),
    'No downloads.',
  )}</details>`
}
