/** A time line with a lane for each of several things, and coloured spans on the lanes. The page adds a table with the same spans. */
import { type Html, html } from '../html.js'
import { hundredths, type TimeSlots, timeAxis } from './time-axis.js'
import type { ChartColour } from './time-chart.js'

export interface SpanKind {
  name: string
  colour: ChartColour
}

export interface TimeLine {
  label: string
  slots: TimeSlots
  /** In the order of the legend, which has those that occur. */
  kinds: readonly SpanKind[]
  /** Later spans are drawn over earlier ones. */
  lanes: readonly { name: string; spans: readonly { fromMs: number; toMs: number; kind: SpanKind; words: string }[] }[]
}

/** A span of minutes must be visible among 90 days. */
const NARROWEST = 0.004

export function timeLine({ label, slots, kinds, lanes }: TimeLine): Html {
  const share = (ms: number) => Math.min(1, Math.max(0, (ms - slots.startMs) / (slots.stepMs * slots.length)))
  const lookOf = (kind: SpanKind) => `bars ${kind.colour} texture-${kinds.indexOf(kind) % 3}`
  const drawn = lanes.map(({ name, spans }) => {
    const rects = spans.map(({ fromMs, toMs, kind, words }) => {
      const [x, width] = [share(fromMs), Math.max(NARROWEST, share(toMs) - share(fromMs))].map(hundredths)
      return html`<rect class="${lookOf(kind)}" x="${x}" width="${width}" height="100%"><title>${words}</title></rect>`
    })
    return html`<span>${name}</span><svg class="lane">${rects}</svg>`
  })
  const used = new Set(lanes.flatMap(({ spans }) => spans.map(({ kind }) => kind)))
  const legend = kinds
    .filter((kind) => used.has(kind))
    .map((kind) => html`<li><span class="key ${lookOf(kind)}"></span>${kind.name}</li>`)
  return html`<div class="plot lanes" role="img" aria-label="${label}">${drawn}${timeAxis(slots)}</div><ul class="legend">${legend}</ul>`
}
