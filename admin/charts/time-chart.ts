/**
 * A chart of values over time, as SVG that needs no script. Its lengths are percentages, so it fills any width and its text keeps its size.
 * Colour never carries a meaning alone: neighbouring series differ in their texture, and every figure is also in a table.
 */
import { type Content, type Html, html } from '../html.js'
import type { ChartUnit } from './scale.js'
import { hundredths, type TimeSlots, timeAxis, timeName } from './time-axis.js'

/** The colours of Okabe and Ito, which people with any kind of colour blindness can tell apart. */
const COLOURS = ['green', 'blue', 'orange', 'purple', 'grey', 'yellow', 'red'] as const
/** `pale` is for a background. */
export type ChartColour = (typeof COLOURS)[number] | 'pale'

export interface ChartSeries {
  name: string
  /** One for each slot. null: nothing was measured, which is drawn as a gap and not as zero. */
  values: readonly (number | null)[]
  /** Default: by the place of the series. */
  colour?: ChartColour
  /** Stands beside the name in the legend, such as the sum of the period. */
  summary?: string
}

export interface TimeChart {
  /** What the chart shows, with its most important figure, for people who cannot see it. */
  label: string
  /** Bars are stacked, and suit amounts that add up. Lines suit levels. */
  kind: 'bars' | 'lines'
  slots: TimeSlots
  series: readonly ChartSeries[]
  unit: ChartUnit
  /** A level that is drawn across the chart, such as a quota. */
  limit?: { name: string; value: number } | undefined
}

export function timeChart(chart: TimeChart): Html {
  const { label, kind, slots, series, unit, limit } = chart
  const measured = Array.from({ length: slots.length }, (_, slot) => slot).filter((slot) =>
    series.some(({ values }) => (values[slot] ?? null) !== null),
  )
  if (measured.length === 0) return html`<p class="empty">Nothing was measured in this period.</p>`
  const heights = measured.map((slot) => {
    const values = series.map((one) => one.values[slot] ?? 0)
    return kind === 'bars' ? values.reduce((sum, value) => sum + Math.max(0, value), 0) : Math.max(...values)
  })
  const top = unit.top(Math.max(limit?.value ?? 0, ...heights))
  const level = (value: number, name: string) =>
    html`<line class="${name}" x2="100%" y1="${hundredths(1 - value / top)}" y2="${hundredths(1 - value / top)}"/>`
  return html`<div class="plot"><div class="scale" aria-hidden="true">${[top, top / 2, 0].map((value) => html`<span>${unit.text(value)}</span>`)}</div>
<svg class="drawing" role="img" aria-label="${label}">${[top, top / 2, 0].map((value) => level(value, 'grid'))}
${kind === 'bars' ? bars(chart, top) : lines(chart, top)}${limit && level(limit.value, 'limit')}
${measured.map((slot) => tooltip(chart, slot))}</svg>${timeAxis(slots)}</div>
${legend(chart)}${figures(chart, measured)}`
}

/** A card with a title, the figure that sums up a chart, and the chart. */
export function chartCard(head: { title: string; value?: Content; note?: Content }, chart: Content): Html {
  const { title, value, note } = head
  return html`<section class="card"><h2>${title}</h2>${value !== undefined && html`<p class="value">${value}</p>`}${note && html`<p class="note">${note}</p>`}${chart}</section>`
}

/** Cards side by side, as many as fit. */
export function chartCards(...cards: Content[]): Html {
  return html`<div class="charts">${cards}</div>`
}

function lookOf({ colour }: ChartSeries, place: number): string {
  return `${colour ?? COLOURS[place % COLOURS.length]} texture-${place % 3}`
}

function bars({ slots, series }: TimeChart, top: number): Html[] {
  const stacked = new Array<number>(slots.length).fill(0)
  const width = hundredths(0.8 / slots.length)
  return series.map((one, place) => {
    const drawn = one.values.slice(0, slots.length).map((value, slot) => {
      if (value === null || value <= 0) return undefined
      // Even the smallest value above 0 gets a visible bar.
      const height = Math.max(0.008, value / top)
      stacked[slot] = (stacked[slot] ?? 0) + height
      return html`<rect x="${hundredths((slot + 0.1) / slots.length)}" y="${hundredths(1 - (stacked[slot] ?? 0))}" width="${width}" height="${hundredths(height)}"/>`
    })
    return html`<g class="bars ${lookOf(one, place)}">${drawn}</g>`
  })
}

/** A path has no percentages, so the lines lie in a box that is stretched. A value between two gaps becomes a dot. */
function lines({ slots, series }: TimeChart, top: number): Html {
  const paths = series.map((one, place) => {
    const values = one.values.slice(0, slots.length)
    const isGap = (slot: number) => (values[slot] ?? null) === null
    const steps = values.map((value, slot) => {
      if (value === null) return ''
      const point = `${slot + 0.5} ${(100 * (1 - value / top)).toFixed(1)}`
      return isGap(slot - 1) ? `M${point}h.01` : `L${point}`
    })
    const dots = steps.filter((_, slot) => isGap(slot - 1) && isGap(slot + 1)).join('')
    const look = lookOf(one, place)
    return html`<path class="line ${look}" d="${steps.join('')}"/>${dots !== '' && html`<path class="line dots ${look}" d="${dots}"/>`}`
  })
  return html`<svg viewBox="0 0 ${slots.length} 100" preserveAspectRatio="none">${paths}</svg>`
}

function cellsOf({ series, unit }: TimeChart, slot: number): string[] {
  return series.map(({ values }) => values[slot] ?? null).map((value) => (value === null ? '—' : unit.text(value)))
}

function nameOf(slot: number, { startMs, stepMs }: TimeSlots): string {
  return timeName(startMs + slot * stepMs, stepMs)
}

function tooltip(chart: TimeChart, slot: number): Html {
  const { slots, series } = chart
  const words = cellsOf(chart, slot).map((cell, place) => `\n${series[place]?.name}: ${cell}`)
  return html`<rect class="slot" x="${hundredths(slot / slots.length)}" width="${hundredths(1 / slots.length)}" height="100%"><title>${nameOf(slot, slots)}${words}</title></rect>`
}

function legend({ kind, series, limit, unit }: TimeChart): Content {
  if (series.length === 1 && !limit) return undefined
  const item = (look: string, name: string, summary: string | undefined) =>
    html`<li><span class="key ${look}"></span>${name}${summary !== undefined && html` <strong>${summary}</strong>`}</li>`
  const items = series.map((one, place) =>
    item(`${kind === 'bars' ? 'bars' : 'stroke'} ${lookOf(one, place)}`, one.name, one.summary),
  )
  return html`<ul class="legend">${items}${limit && item('limit', limit.name, unit.text(limit.value))}</ul>`
}

/** The table stays one on a phone, and has no more markup than it needs, since a page may have thousands of these cells. */
function figures(chart: TimeChart, measured: readonly number[]): Html {
  const heads = ['Time (UTC)', ...chart.series.map(({ name }) => name)].map(
    (name) => html`<th scope="col">${name}</th>`,
  )
  const rows = measured
    .toReversed()
    .map(
      (slot) =>
        html`<tr><th>${nameOf(slot, chart.slots)}</th>${cellsOf(chart, slot).map((cell) => html`<td>${cell}</td>`)}</tr>`,
    )
  return html`<details class="chart-figures"><summary>Figures</summary><div class="scroll" tabindex="0" role="region" aria-label="${chart.label}"><table><thead><tr>${heads}</tr></thead><tbody>${rows}</tbody></table></div></details>`
}
