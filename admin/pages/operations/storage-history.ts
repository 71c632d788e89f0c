/** The charts of sizes over time and the forecasts of quotas, which the page Storage and the tab of each repository share. */
import type { z } from 'zod'
import { basisWords, type Forecast, fullWords } from '../../../protocol/rest/shapes/forecast.js'
import type {
  QuotaForecast,
  quotaForecastList,
  registryHistoryShape,
  repositoryHistoryShape,
} from '../../../protocol/rest/shapes/usage-history.js'
import { chosenPeriod, DAILY_PERIODS, periodLinks } from '../../charts/periods.js'
import { BYTES } from '../../charts/scale.js'
import { lastDays } from '../../charts/time-axis.js'
import { chartCard, chartCards, type TimeChart, timeChart } from '../../charts/time-chart.js'
import { type Content, type Html, html } from '../../html.js'
import { numbers, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import { downloadCard } from '../packages/downloads.js'
import { adminPath, type PageContext } from '../page.js'

const PERIODS = [...DAILY_PERIODS, ['365', 'Year']] as const
const DAY_MS = 86_400_000
/** The doctor warns from the same day on. */
const WARNING_MS = 30 * DAY_MS
const DANGER_MS = 7 * DAY_MS
/** A quota that is more than this many times the size would flatten the chart, so it is not drawn. */
const FURTHEST_LIMIT = 4

export function historyPeriod(context: Pick<PageContext, 'path' | 'query'>): { days: string; links: Html } {
  const days = chosenPeriod(PERIODS, context.query, '30')
  return { days, links: periodLinks(PERIODS, days, context) }
}

export function toneOf({ full_at }: Forecast, nowMs: number): 'warning' | 'danger' | undefined {
  const leftMs = full_at === null ? Infinity : Date.parse(full_at) - nowMs
  return leftMs <= DANGER_MS ? 'danger' : leftMs <= WARNING_MS ? 'warning' : undefined
}

export function registrySizeCard({ days, largest }: z.output<typeof registryHistoryShape>, nowMs: number): Html {
  const named = largest.map(({ repository, stored_bytes }) => ({ name: repository, values: stored_bytes }))
  const rest = days.map(({ stored_bytes: all }, i) =>
    all === null ? null : named.reduce((left, { values }) => left - (values[i] ?? 0), all),
  )
  const others = rest.some(Boolean) ? [{ name: 'All others', values: rest }] : []
  const series = [...named, ...others].map((one) => ({ ...one, summary: bytes(one.values.at(-1) ?? 0) }))
  return sizeCard(
    days,
    'A file counts in each repository that has it, but takes room on the disk only once.',
    { series },
    nowMs,
  )
}

export function repositoryCharts(
  history: z.output<typeof repositoryHistoryShape>,
  quota: number | null,
  nowMs: number,
): Html {
  const { days } = history
  const values = days.map(({ stored_bytes }) => stored_bytes)
  const isNear = quota !== null && values.some((size) => FURTHEST_LIMIT * (size ?? 0) >= quota)
  const limit = isNear ? { name: 'Quota', value: quota } : undefined
  const direct = days.map(({ downloads }) => downloads)
  const through = days.map(({ downloads_through_virtual }) => downloads_through_virtual)
  const downloads = through.some(Boolean)
    ? [
        { name: 'Directly', values: direct },
        { name: 'Through virtual repositories', values: through },
      ]
    : [{ name: 'Downloads', values: direct }]
  return chartCards(
    sizeCard(days, basisWords(history, bytes), { series: [{ name: 'Size', values }], limit }, nowMs),
    downloadCard(downloads, nowMs),
  )
}

function sizeCard(
  days: readonly { stored_bytes: number | null }[],
  note: string,
  drawn: Pick<TimeChart, 'series' | 'limit'>,
  nowMs: number,
): Html {
  const value = bytes(days.at(-1)?.stored_bytes ?? 0)
  const label = `The size on each of ${days.length} days, which is ${value} now`
  const chart = timeChart({ label, kind: 'bars', slots: lastDays(days.length, nowMs), unit: BYTES, ...drawn })
  return chartCard({ title: 'Size', value, note }, chart)
}

/** The chart beside it says what the forecast of a repository rests on. */
export function quotaNote(quota: QuotaForecast, nowMs: number): Html {
  return html`<p class="quota">When is it full? <strong>${fullCell(quota, nowMs)}</strong></p>${quota.kind === 'project' && html`<p class="note">${basisWords(quota, bytes)}</p>`}`
}

export function quotaTable({ items, total }: z.output<typeof quotaForecastList>, nowMs: number): Content {
  if (items.length === 0) return undefined
  const rows = items.map((quota) =>
    row(
      quota.kind === 'project'
        ? html`Project <a href="${adminPath`/projects/${quota.key}`}">${quota.key}</a>`
        : html`<a href="${address.repository(quota.key)}/space">${quota.key}</a>`,
      fullCell(quota, nowMs),
      `${bytes(quota.used_bytes)} of ${bytes(quota.quota_bytes)}`,
      html`<small>${basisWords(quota, bytes)}</small>`,
    ),
  )
  const more = total - items.length
  return html`<h2>Quotas that fill first</h2>${table(['Quota of', 'Full on', numbers('Used'), 'Basis'], rows, '')}
${more > 0 && html`<p class="note"><code>cairn usage</code> also lists the other ${count(more, 'quota')}.</p>`}`
}

function fullCell(quota: QuotaForecast, nowMs: number): Content {
  const words = fullWords(quota, quota.quota_bytes - quota.used_bytes).replaceAll(' ', '\u00a0')
  const tone = toneOf(quota, nowMs)
  return tone ? html`<span class="tag ${tone === 'danger' ? 'bad' : 'wait'}">${words}</span>` : words
}
