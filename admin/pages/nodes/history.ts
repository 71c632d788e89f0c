/** What the fleet, a site or a node did in a period, as figures and charts. */
import type { z } from 'zod'
import {
  type HistoryPeriod,
  type nodeFiguresShape,
  nodeHistoryShape,
} from '../../../protocol/rest/shapes/node-history.js'
import { chosenPeriod, type PeriodChoices } from '../../charts/periods.js'
import { BYTES, COUNTS, MILLISECONDS, SHARES } from '../../charts/scale.js'
import { statPanel, statPanels } from '../../charts/stat-panel.js'
import type { TimeSlots } from '../../charts/time-axis.js'
import { chartCard, chartCards, type TimeChart, timeChart } from '../../charts/time-chart.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestQuery } from '../../rest.js'
import { bytes, count, grouped, milliseconds, percent } from '../../units.js'
import type { PageContext } from '../page.js'

export type NodeHistory = z.output<typeof nodeHistoryShape>
export type NodeFigures = z.output<typeof nodeFiguresShape>
type Figure = (figures: NodeFigures) => number | null

export const PERIODS: PeriodChoices<HistoryPeriod> = [
  ['day', '24 hours'],
  ['week', '7 days'],
  ['quarter', '90 days'],
]

export function periodOf(query: URLSearchParams, otherwise: HistoryPeriod = 'week'): HistoryPeriod {
  return chosenPeriod(PERIODS, query, otherwise)
}

export function periodWords(period: HistoryPeriod): string {
  return `in the last ${PERIODS.find(([one]) => one === period)?.[1]}`
}

/** `subject`: a site or a node. Without one, the history is that of all nodes. */
export function historyOf(
  { rest, query }: Pick<PageContext, 'rest' | 'query'>,
  subject: RestQuery = {},
): Promise<NodeHistory> {
  return rest.get(api`/mesh/history`, nodeHistoryShape, { ...subject, period: periodOf(query) })
}

export function slotsOf({ since, step_seconds, steps }: NodeHistory): TimeSlots {
  return { startMs: Date.parse(since), stepMs: 1000 * step_seconds, length: steps.length }
}

/** The figure in words, or a dash if it is not known. */
export function shown(value: number | null | undefined, text: (value: number) => string): string {
  return value === null || value === undefined ? '—' : text(value)
}

/** `first`: a panel that comes before those of the period. */
export function historyPanels(history: NodeHistory, first?: Content): Html {
  const { total, period, slowness, uncounted_nodes: uncounted } = history
  return html`${statPanels(
    `Figures ${periodWords(period)}`,
    first,
    statPanel({ title: 'Saved', value: shown(total?.saved_bytes, bytes), note: total ? savedWords(total) : undefined }),
    statPanel({
      title: 'Hit rate',
      value: shown(total?.hit_rate, percent),
      note: total ? `of ${count(total.files, 'file')}` : undefined,
    }),
    statPanel({
      title: 'Requests',
      value: shown(total?.requests, grouped),
      note: total && total.failed_requests > 0 ? `${grouped(total.failed_requests)} failed` : undefined,
    }),
    statPanel({
      title: 'Wait',
      value: shown(total?.wait_p95_ms, milliseconds),
      note: (total?.wait_median_ms && `for 95 % of reads; ${milliseconds(total.wait_median_ms)} for half`) || undefined,
      tone: slowness === null ? undefined : 'warning',
    }),
  )}
${uncounted > 0 && html`<p class="notice">These figures leave out ${count(uncounted, 'node')} of an earlier version. A node begins to report when it is upgraded.</p>`}`
}

export function savedWords({ saved_bytes: saved, served_bytes: served }: NodeFigures): string {
  if (saved > 0) return `${percent(saved / served)} of what clients received`
  return saved === 0 ? 'nothing yet' : 'more was fetched than clients received'
}

/** A round trip is shown only for one place, since an average of all sites says nothing. */
export function historyCharts(history: NodeHistory, isOnePlace: boolean): Content {
  const { total } = history
  if (!total) return html`<p class="empty">No figures were reported for this period.</p>`
  const card = (title: string, value: string, note: string, chart: ChartOfFigures) =>
    chartCard({ title, value, note }, figureChart(history, `${title}: ${value}`, chart))
  const patched = total.rebuilt_bytes > total.patch_bytes
  const patches = ` ${bytes(total.rebuilt_bytes)} of files came as ${bytes(total.patch_bytes)} of patches.`
  return chartCards(
    card(
      'Carried by the line',
      bytes(total.line_bytes),
      `Files that came from outside the site. The saving is drawn on top.${patched ? patches : ''}`,
      LINE,
    ),
    card('Served', bytes(total.served_bytes), 'Files that clients received, by where they came from.', SERVED),
    card(
      'Wait',
      shown(total.wait_p95_ms, milliseconds),
      'From a client’s request to the last byte of the reply.',
      WAITS,
    ),
    card('Hit rate', shown(total.hit_rate, percent), 'Files that were in the node’s cache already.', HITS),
    card('Requests', grouped(total.requests), 'Requests of package clients.', REQUESTS),
    isOnePlace && card('Round trip', shown(total.round_trip_ms, milliseconds), 'To the primary and back.', ROUND_TRIP),
  )
}

interface ChartOfFigures extends Pick<TimeChart, 'kind' | 'unit'> {
  series: readonly (Pick<TimeChart['series'][number], 'name' | 'colour'> & { of: Figure })[]
}

export function figureChart(history: NodeHistory, label: string, { kind, unit, series }: ChartOfFigures): Html {
  const { steps, total } = history
  return timeChart({
    ...{ label, kind, unit, slots: slotsOf(history) },
    series: series.map(({ of, ...one }) => ({
      ...one,
      values: steps.map((step) => step && of(step)),
      summary: shown(total && of(total), unit.text),
    })),
  })
}

export const LINE: ChartOfFigures = {
  kind: 'bars',
  unit: BYTES,
  series: [
    { name: 'From the primary', colour: 'orange', of: ({ line_from }) => line_from.primary },
    { name: 'From upstreams', colour: 'purple', of: ({ line_from }) => line_from.upstreams },
    { name: 'From other sites', colour: 'blue', of: ({ line_from }) => line_from.other_sites },
    { name: 'Saved', colour: 'green', of: ({ saved_bytes }) => saved_bytes },
  ],
}

export const FILE_SOURCES = [
  { source: 'cache', name: 'Cache', colour: 'green' },
  { source: 'peer', name: 'Other nodes', colour: 'blue' },
  { source: 'primary', name: 'Primary', colour: 'orange' },
  { source: 'upstream', name: 'Upstream', colour: 'purple' },
] as const

const SERVED: ChartOfFigures = {
  kind: 'bars',
  unit: BYTES,
  series: FILE_SOURCES.map(({ source, ...look }) => ({ ...look, of: ({ served_from }) => served_from[source] })),
}

const WAITS: ChartOfFigures = {
  kind: 'lines',
  unit: MILLISECONDS,
  series: [
    { name: '95 % of reads', colour: 'orange', of: ({ wait_p95_ms }) => wait_p95_ms },
    { name: 'Half of them', colour: 'blue', of: ({ wait_median_ms }) => wait_median_ms },
  ],
}

const HITS: ChartOfFigures = {
  kind: 'lines',
  unit: SHARES,
  series: [{ name: 'Hit rate', of: ({ hit_rate }) => hit_rate }],
}

const REQUESTS: ChartOfFigures = {
  kind: 'bars',
  unit: COUNTS,
  series: [
    { name: 'Answered', colour: 'blue', of: ({ requests, failed_requests }) => requests - failed_requests },
    { name: 'Failed', colour: 'red', of: ({ failed_requests }) => failed_requests },
  ],
}

const ROUND_TRIP: ChartOfFigures = {
  kind: 'lines',
  unit: MILLISECONDS,
  series: [{ name: 'Round trip', colour: 'blue', of: ({ round_trip_ms }) => round_trip_ms }],
}
