/** Charts of the last day's traffic, and of the space that repositories take. */
import type { z } from 'zod'
import type { trafficList } from '../../../protocol/rest/shapes/activity.js'
import type { repositoryUsageShape } from '../../../protocol/rest/shapes/usage.js'
import { type Content, type Html, html } from '../../html.js'
import { row, table } from '../../table.js'
import { bytes, count } from '../../units.js'

export const TRAFFIC_HOURS = 24
const HOUR_MS = 3_600_000
const SOURCES: readonly (Series & { source: string })[] = [
  { source: 'cache', name: 'Cache of the node', colour: 's1' },
  { source: 'peer', name: 'Other nodes', colour: 's2' },
  { source: 'primary', name: 'Primary', colour: 's3' },
  { source: 'upstream', name: 'Upstream', colour: 's4' },
]
const LARGEST = 4
const COLOURS = ['s1', 's2', 's3', 's4'] as const

interface ActivityView {
  /** One entry for each hour. undefined: the visitor may not see it. */
  traffic: z.output<typeof trafficList>['items'] | undefined
  nowMs: number
}

type UsedRepository = Pick<z.output<typeof repositoryUsageShape>, 'repository' | 'stored_bytes'>

/** `repositories`: the largest first. */
export function charts(view: ActivityView, repositories: readonly UsedRepository[]): Html {
  return html`<div class="charts">${downloads(view)}${answered(view)}${storage(repositories)}</div>`
}

function downloads({ traffic, nowMs }: ActivityView): Content {
  if (!traffic) return undefined
  const thisHour = Math.floor(nowMs / HOUR_MS) * HOUR_MS
  const slots = Array.from({ length: TRAFFIC_HOURS }, (_, i) => {
    const hour = new Date(thisHour - (TRAFFIC_HOURS - 1 - i) * HOUR_MS).toISOString()
    const sent = traffic.filter((one) => one.hour === hour)
    const of = (source: string) => total(sent.filter((one) => one.source === source)).bytes
    return { name: `${hour.slice(0, 13).replace('T', ' ')}:00`, values: SOURCES.map(({ source }) => of(source)) }
  })
  const all = total(traffic)
  const label = `${bytes(all.bytes)} sent to clients in ${TRAFFIC_HOURS} hours`
  return html`<section class="card"><h2>Downloads</h2><p class="value">${bytes(all.bytes)}</p><p class="note">${count(all.files, 'file')} in ${TRAFFIC_HOURS} hours</p>
${bars(slots, { label, series: SOURCES, text: bytes })}</section>`
}

function answered({ traffic }: ActivityView): Content {
  if (!traffic) return undefined
  const sizes = SOURCES.map(({ source }) => total(traffic.filter((one) => one.source === source)).bytes)
  // Bytes from a node's cache or its peers crossed neither the link to the primary nor the internet.
  const saved = total(
    traffic.filter(({ part, source }) => part === 'node' && (source === 'cache' || source === 'peer')),
  )
  const label = SOURCES.map(({ name }, i) => `${name}: ${bytes(sizes[i] ?? 0)}`).join(', ')
  return html`<section class="card"><h2>Saved by nodes</h2><p class="value">${bytes(saved.bytes)}</p><p class="note">not fetched from the primary or an upstream again. The shares say where all downloaded bytes came from.</p>
${shares(sizes, { label: `Bytes by source. ${label}`, series: SOURCES, text: bytes })}</section>`
}

function storage(repositories: readonly UsedRepository[]): Content {
  const used = repositories
    .map(({ repository: key, stored_bytes: usedBytes }) => ({ key, usedBytes }))
    .filter(({ usedBytes }) => usedBytes > 0)
  const all = used.reduce((sum, { usedBytes }) => sum + usedBytes, 0)
  if (all === 0) return undefined
  const isLong = used.length > LARGEST
  const largest = used.slice(0, isLong ? LARGEST - 1 : LARGEST)
  const rest = all - largest.reduce((sum, { usedBytes }) => sum + usedBytes, 0)
  const parts = [...largest, ...(isLong ? [{ key: 'others', usedBytes: rest }] : [])]
  const series = parts.map(({ key }, i) => ({ name: key, colour: COLOURS[i] ?? 's4' }))
  return html`<section class="card"><h2>Stored</h2><p class="value">${bytes(all)}</p><p class="note">in ${count(used.length, 'repository', 'repositories')}</p>
${shares(
  parts.map(({ usedBytes }) => usedBytes),
  { label: `Storage by repository, the largest is ${largest[0]?.key}`, series, text: bytes },
)}</section>`
}

function total(traffic: readonly { files: number; bytes: number }[]): { files: number; bytes: number } {
  return traffic.reduce((sum, one) => ({ files: sum.files + one.files, bytes: sum.bytes + one.bytes }), {
    files: 0,
    bytes: 0,
  })
}

interface Series {
  name: string
  /** Chooses the colour: s1 to s4 in the style sheet. */
  colour: 's1' | 's2' | 's3' | 's4'
}

export interface ChartOptions {
  /** What the chart shows, with its most important figure, for people who cannot see it. */
  label: string
  series: readonly Series[]
  /** Formats a value. */
  text: (value: number) => string
}

const HEIGHT = 64
const SLOT = 10
const WIDTH = 1000

/** A bar for each slot, with one part for each series. */
function bars(slots: readonly { name: string; values: readonly number[] }[], options: ChartOptions): Html {
  const { label, series, text } = options
  const most = Math.max(1, ...slots.map(({ values }) => sum(values)))
  const drawn = slots.map(({ values }, x) => {
    let y = HEIGHT
    return values.map((value, i) => {
      // Even the smallest value above 0 gets a visible bar.
      const height = value === 0 ? 0 : Math.max(1, Math.round((value / most) * (HEIGHT - 4)))
      y -= height
      return (
        height > 0 &&
        html`<rect class="${series[i]?.colour}" x="${x * SLOT + 1}" y="${y}" width="${SLOT - 2}" height="${height}"/>`
      )
    })
  })
  const rows = slots
    .filter(({ values }) => sum(values) > 0)
    .toReversed()
    .map(({ name, values }) => row(name, ...values.map(text)))
  return html`<svg class="chart" viewBox="0 0 ${slots.length * SLOT} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label="${label}">${drawn}</svg>
${figures(table(['Time', ...series.map(({ name }) => name)], rows, 'Nothing yet.'))}`
}

/** One bar that shows how a whole is divided. */
function shares(values: readonly number[], { label, series, text }: ChartOptions): Html {
  const all = Math.max(1, sum(values))
  let x = 0
  const drawn = values.map((value, i) => {
    const width = Math.round((value / all) * WIDTH)
    x += width
    return width > 0 && html`<rect class="${series[i]?.colour}" x="${x - width}" y="0" width="${width}" height="10"/>`
  })
  const legend = series.map(
    ({ name, colour }, i) =>
      html`<li><span class="key ${colour}"></span>${name} <strong>${Math.round(((values[i] ?? 0) / all) * 100)} %</strong></li>`,
  )
  const rows = series.map(({ name }, i) => row(name, text(values[i] ?? 0)))
  return html`<svg class="chart share" viewBox="0 0 ${WIDTH} 10" preserveAspectRatio="none" role="img" aria-label="${label}">${drawn}</svg>
<ul class="legend">${legend}</ul>${figures(table(['', ''], rows, ''))}`
}

function figures(content: Content): Html {
  return html`<details><summary>Figures</summary>${content}</details>`
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
