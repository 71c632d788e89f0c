/** Tables, and the links to the next part of a long one. */
import { type Content, type Html, html } from './html.js'
import { queryOf, type RestQuery } from './rest.js'
import { duration } from './units.js'

export interface Row {
  cells: readonly Content[]
}

/** The heading of a column, with a link for instance. `text`: what it says. */
export interface Column {
  text: string
  content?: Content
  order?: 'ascending' | 'descending' | undefined
  /** The cells are aligned to the right, so that they can be compared. */
  isNumber?: boolean
}

export function numbers(text: string): Column {
  return { text, isNumber: true }
}

/** The first cell of each row is its header. On phones, each row is a card, and each cell says what it is. `empty` is shown when there are no rows. */
export function table(columns: readonly (string | Column)[], rows: readonly Row[], empty: Content): Html {
  if (rows.length === 0) return html`<p class="empty">${empty}</p>`
  const known = columns.map((column): Column => (typeof column === 'string' ? { text: column } : column))
  const heads = known.map(({ text, content = text, order, isNumber }) =>
    text === ''
      ? html`<td></td>`
      : html`<th scope="col"${isNumber && html` class="number"`}${order && html` aria-sort="${order}"`}>${content}</th>`,
  )
  return html`<div class="scroll dense" tabindex="0" role="region" aria-label="${known[0]?.text}"><table><thead><tr>${heads}</tr></thead>
<tbody>${rows.map(({ cells: [head, ...cells] }) => html`<tr><th scope="row">${head}</th>${cells.map((one, i) => cell(one, known[i + 1]))}</tr>\n`)}</tbody></table></div>`
}

/** A card leaves out the cells that have only a dash. */
function cell(content: Content, column: Column | undefined): Html {
  const name = [content === '—' && 'none', column?.isNumber && 'number'].filter(Boolean).join(' ')
  return html`<td${name && html` class="${name}"`}${column?.text && html` data-label="${column.text}"`}>${content}</td>`
}

export function row(...cells: [head: Content, ...Content[]]): Row {
  return { cells }
}

/** `query`: the filter of the list, without its start position. */
export function pager(
  path: string,
  query: RestQuery,
  { next }: { next: string | null },
  after: string | null,
): Content {
  if (next === null && after === null) return undefined
  const link = (more: RestQuery, text: string) => html`<a href="${path}?${queryOf({ ...query, ...more })}">${text}</a>`
  return html`<nav class="pager" aria-label="Parts of the list">${after !== null && link({}, 'From the beginning')} ${next !== null && link({ after: next }, 'Next')}</nav>`
}

/** The part of a page that its filter form replaces. */
export function listing(...parts: Content[]): Html {
  return html`<div id="list">${parts}</div>`
}

/** A part of a page that stays up to date while something is going on. */
export interface LivePart {
  content: Content
  /** Whether the content can still change by itself. */
  isChanging: boolean
  /** Default: 3. */
  everySeconds?: number
}

/** Puts a page's live part into it. `url`: of the page, with its query. Without scripts, reloading the page does the same. */
export function live(url: string, { content, isChanging }: LivePart): Html {
  const events = `/admin/events?${queryOf({ page: url })}`
  const stream = html` hx-sse:connect="${events}" hx-sse:close="end" hx-swap="innerMorph" hx-status:4xx="swap:none" hx-status:5xx="swap:none"`
  return html`<div id="live"${isChanging && stream}>${content}</div>`
}

/** Properties of one item as a description list. */
export function properties(...known: [name: string, value: Content][]): Html {
  return html`<dl class="facts">${known.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`
}

/** For example '2026-11-26 11:50 UTC'; `exactly` adds seconds. For deadlines, and where the minute matters. */
export function moment(iso: string | null | undefined, exactly = false): Content {
  return iso ? html`<time datetime="${iso}">${inUtc(iso, exactly)}</time>` : '—'
}

const MONTH_MS = 30 * 86_400_000

/** For example '9 min ago' or 'in 3 days', and the day for what is more than a month away. Lists tell time this way. */
export function ago(iso: string | null | undefined, nowMs: number): Content {
  if (!iso) return '—'
  const ms = nowMs - Date.parse(iso)
  const relative = Math.abs(ms) < 60_000 ? 'just now' : ms > 0 ? `${duration(ms)} ago` : `in ${duration(-ms)}`
  return html`<time datetime="${iso}" title="${inUtc(iso, true)}">${Math.abs(ms) > MONTH_MS ? iso.slice(0, 10) : relative}</time>`
}

function inUtc(iso: string, exactly: boolean): string {
  return `${iso.slice(0, exactly ? 19 : 16).replace('T', ' ')} UTC`
}
