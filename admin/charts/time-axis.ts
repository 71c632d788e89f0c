/** The horizontal axis of a chart, and the names of moments on it. All times are in UTC, like the rest of the console. */
import { type Html, html } from '../html.js'

/** A period that is cut into slots of equal length. */
export interface TimeSlots {
  startMs: number
  stepMs: number
  length: number
}

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** The distances that labels may have. The first one that needs no more than MOST_LABELS is taken, which fit on a phone. */
const DISTANCES_MS = [6 * HOUR_MS, ...[1, 2, 7, 14, 21, 28, 70, 140].map((days) => days * DAY_MS)]
const MOST_LABELS = { hours: 5, weekdays: 8, dates: 5 }
const WEEKDAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat']
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/** The slots of a day each that end with today. */
export function lastDays(length: number, nowMs: number): TimeSlots {
  return { startMs: nowMs - (nowMs % DAY_MS) - (length - 1) * DAY_MS, stepMs: DAY_MS, length }
}

/** For example 'Tue 2027-01-05 14:00'. A slot of a whole day has no hour. */
export function timeName(ms: number, stepMs = 0): string {
  const time = new Date(ms)
  const text = time.toISOString().replace('T', ' ')
  return `${WEEKDAYS[time.getUTCDay()]} ${text.slice(0, stepMs >= DAY_MS ? 10 : 16)}`
}

/** Where a moment lies on the axis, as an SVG length. */
export function positionOf(ms: number, { startMs, stepMs, length }: TimeSlots): string {
  return hundredths((ms - startMs) / (stepMs * length))
}

export function hundredths(share: number): string {
  return `${Number((100 * share).toFixed(2))}%`
}

/** Each label stands to the right of its tick, so the name of a day is below that day. */
export function timeAxis(slots: TimeSlots): Html {
  const spanMs = slots.stepMs * slots.length
  const fits = (ms: number) => spanMs / ms <= MOST_LABELS[ms < DAY_MS ? 'hours' : ms === DAY_MS ? 'weekdays' : 'dates']
  const everyMs = DISTANCES_MS.find(fits) ?? Math.ceil(spanMs / MOST_LABELS.dates / DAY_MS) * DAY_MS
  const ticks: Html[] = []
  for (let ms = Math.ceil(slots.startMs / everyMs) * everyMs; ms < slots.startMs + spanMs; ms += everyMs) {
    const x = positionOf(ms, slots)
    const hasRoom = ms < slots.startMs + 0.9 * spanMs
    ticks.push(
      html`<line x1="${x}" x2="${x}" y2="6"/>${hasRoom && html`<text x="${x}" dx="3" y="14">${label(ms, everyMs)}</text>`}`,
    )
  }
  return html`<svg class="times" aria-hidden="true">${ticks}</svg>`
}

function label(ms: number, everyMs: number): string {
  const time = new Date(ms)
  if (everyMs < DAY_MS) return time.toISOString().slice(11, 16)
  return everyMs === DAY_MS ? (WEEKDAYS[time.getUTCDay()] ?? '') : `${time.getUTCDate()} ${MONTHS[time.getUTCMonth()]}`
}
