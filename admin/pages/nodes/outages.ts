/** When nodes were out of contact, on a time line and in a table. */
import { OUTAGE_NAMES } from '../../../protocol/rest/shapes/node-history.js'
import { timeName } from '../../charts/time-axis.js'
import { type SpanKind, timeLine } from '../../charts/time-line.js'
import { type Content, type Html, html } from '../../html.js'
import { numbers, row, table } from '../../table.js'
import { count, lengthOfTime } from '../../units.js'
import { type NodeHistory, periodWords, slotsOf } from './history.js'
import { sitePath } from './site-path.js'

type Outage = NodeHistory['outages'][number]

const NO_OUTAGE: SpanKind = { name: 'No outage', colour: 'pale' }
const CAUSES: Record<Outage['cause'], SpanKind> = {
  cut_off: { name: OUTAGE_NAMES.cut_off, colour: 'orange' },
  stopped: { name: OUTAGE_NAMES.stopped, colour: 'purple' },
  silent: { name: OUTAGE_NAMES.silent, colour: 'red' },
  primary_away: { name: OUTAGE_NAMES.primary_away, colour: 'blue' },
}
const PRIMARY = 'The primary'
const MOST_LANES = 20
/** The table shows the newest outages, and folds the others away. */
const [OPEN_ROWS, MOST_ROWS] = [6, 200]

/** `lane`: what each lane of the time line stands for. */
export function outageSection(history: NodeHistory, lane: 'site' | 'name', nowMs: number): Html {
  const { outages, since, outages_since: known, period } = history
  const begins = known > since && `The record begins on ${timeName(Date.parse(known))} UTC.`
  if (outages.length === 0)
    return html`<section><h2>Outages</h2><p>There was no outage${begins ? `. ${begins}` : ` ${periodWords(period)}.`}</p></section>`
  const newestFirst = outages.toSorted((a, b) => endOf(b, nowMs) - endOf(a, nowMs))
  const lanes = [...Map.groupBy(newestFirst, (outage) => outage[lane] ?? outage.name ?? PRIMARY)]
  const drawn = timeLine({
    label: `${count(outages.length, 'outage')} ${periodWords(period)}. The table below lists them.`,
    slots: slotsOf(history),
    kinds: [NO_OUTAGE, ...Object.values(CAUSES)],
    lanes: lanes.slice(0, MOST_LANES).map(([name, there]) => ({
      name,
      spans: [
        { fromMs: Date.parse(known), toMs: nowMs, kind: NO_OUTAGE, words: NO_OUTAGE.name },
        ...there.map((outage) => spanOf(outage, nowMs)),
      ],
    })),
  })
  const notes = [begins, lanes.length > MOST_LANES && `The time line shows the ${MOST_LANES} with the latest outages.`]
  const older = newestFirst.slice(OPEN_ROWS, MOST_ROWS)
  const unlisted = outages.length > MOST_ROWS && ` of ${outages.length - OPEN_ROWS}`
  return html`<section><h2>Outages</h2><div class="card outages">${drawn}${notes.map((note) => note && html`<p class="note">${note}</p>`)}</div>
${outageTable(newestFirst.slice(0, OPEN_ROWS), nowMs)}
${older.length > 0 && html`<details class="more"><summary>${older.length}${unlisted} earlier</summary>${outageTable(older, nowMs)}</details>`}</section>`
}

function endOf({ ended_at }: Outage, nowMs: number): number {
  return ended_at === null ? nowMs : Date.parse(ended_at)
}

function spanOf(outage: Outage, nowMs: number) {
  const [fromMs, toMs, kind] = [Date.parse(outage.began_at), endOf(outage, nowMs), CAUSES[outage.cause]]
  return {
    fromMs,
    toMs,
    kind,
    words: `${outage.name ?? PRIMARY}: ${kind.name}\n${timeName(fromMs)}, ${lengthOfTime(toMs - fromMs)}`,
  }
}

function outageTable(outages: readonly Outage[], nowMs: number): Content {
  const rows = outages.map((outage) => {
    const { fromMs, toMs, kind } = spanOf(outage, nowMs)
    return row(
      outage.site === null ? (outage.name ?? PRIMARY) : html`<a href="${sitePath(outage.site)}">${outage.site}</a>`,
      outage.name ?? '—',
      kind.name,
      html`<time datetime="${outage.began_at}">${timeName(fromMs)}</time>`,
      outage.ended_at === null
        ? html`<span class="tag bad">still out</span>`
        : html`<time datetime="${outage.ended_at}">${timeName(toMs)}</time>`,
      lengthOfTime(toMs - fromMs),
    )
  })
  return table(['Site', 'Node', 'What happened', 'From (UTC)', 'Until', numbers('Length')], rows, '')
}
