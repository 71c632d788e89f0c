/** Charts of the last day: all downloads, and what the nodes have saved. */
import type { z } from 'zod'
import type { trafficList } from '../../../protocol/rest/shapes/activity.js'
import { BYTES } from '../../charts/scale.js'
import { chartCard, timeChart } from '../../charts/time-chart.js'
import { type Content, type Html, html } from '../../html.js'
import { bytes, count } from '../../units.js'
import { FILE_SOURCES, figureChart, LINE, type NodeHistory, savedWords } from '../nodes/history.js'
import { adminPath } from '../page.js'

export const TRAFFIC_HOURS = 24
const HOUR_MS = 3_600_000

export function downloadsCard(traffic: z.output<typeof trafficList>['items'], nowMs: number): Html {
  const startMs = nowMs - (nowMs % HOUR_MS) - (TRAFFIC_HOURS - 1) * HOUR_MS
  const hours = Array.from({ length: TRAFFIC_HOURS }, (_, i) => new Date(startMs + i * HOUR_MS).toISOString())
  const sum = (some: typeof traffic, unit: 'files' | 'bytes') => some.reduce((total, one) => total + one[unit], 0)
  const series = FILE_SOURCES.map(({ source, ...look }) => {
    const sent = traffic.filter((one) => one.source === source)
    const byHour = Map.groupBy(sent, ({ hour }) => hour)
    return {
      ...look,
      values: hours.map((hour) => sum(byHour.get(hour) ?? [], 'bytes')),
      summary: bytes(sum(sent, 'bytes')),
    }
  })
  const value = bytes(sum(traffic, 'bytes'))
  const note = `${count(sum(traffic, 'files'), 'file')} in ${TRAFFIC_HOURS} hours, from the primary and all nodes`
  const slots = { startMs, stepMs: HOUR_MS, length: TRAFFIC_HOURS }
  return chartCard(
    { title: 'Downloads', value, note },
    timeChart({ label: `${value} in ${note}`, kind: 'bars', unit: BYTES, slots, series }),
  )
}

/** `history`: that of all nodes for a day. */
export function savedCard(history: NodeHistory): Content {
  if (!history.total) return undefined
  const value = bytes(history.total.saved_bytes)
  const note = html`In ${TRAFFIC_HOURS} hours, ${savedWords(history.total)}. <a href="${adminPath`/sites`}?period=day">By site</a>`
  return chartCard({ title: 'Saved by nodes', value, note }, figureChart(history, `Saved by nodes: ${value}`, LINE))
}
