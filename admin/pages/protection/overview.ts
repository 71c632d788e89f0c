/** The page Protection: malware in use, the counts by severity, and below them each guard, with what it stopped and what it does not cover. */
import { type GuardRow, guardList } from '../../../protocol/rest/shapes/protection.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, numbers, row, table } from '../../table.js'
import { count, grouped } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage } from '../page.js'
import { inboxParts } from './inbox.js'
import { severitySection } from './severities.js'
import { START_PATH } from './start.js'

/** Longer lists continue in a closed section. */
const SHOWN = { repositories: 4, gaps: 3, counts: 50 }

const STATES: Readonly<Record<GuardRow['state'], { text: string; look: string }>> = {
  on: { text: 'On', look: 'online' },
  reports: { text: 'Only reports', look: 'pending' },
  off: { text: 'Off', look: '' },
}

export const protectionPages: readonly AdminPage[] = [
  {
    path: '/admin/protection',
    link: { text: 'Overview', for: 'auditor' },
    show: async (context) => {
      const { rest, query, nowMs, administers } = context
      const repository = query.get('repository') || undefined
      const { items } = await rest.get(api`/protection`, guardList, { repository })
      const [{ danger, waiting }, severities] = await Promise.all([
        inboxParts(rest, administers),
        severitySection(context, repository),
      ])
      const isUnstarted = items.some(({ guard, state }) => state === 'off' && STARTED.includes(guard))
      return {
        title: repository === undefined ? 'Protection' : `Protection of ${repository}`,
        ...(administers && isUnstarted && { create: { text: 'Start protection', path: START_PATH } }),
        content: html`${danger}${severities}${waiting}<section><h2>Guards</h2><div class="guards">${items.map((guard) => guardItem(guard, nowMs))}</div></section>`,
      }
    },
  },
]

/** The guards that "Start protection" switches on. */
const STARTED: readonly GuardRow['guard'][] = ['malware', 'minimum_age']

function guardItem(
  { title, state, summary, repositories, stopped, gaps, page, observed = [] }: GuardRow,
  nowMs: number,
): Html {
  const { text, look } = STATES[state]
  return html`<details><summary>${title} ${gaps.length > 0 && html`<small>${count(gaps.length, 'gap')}</small> `}<span class="state ${look}">${text}</span></summary>
<div><p>${summary}</p>${whereList(repositories)}${observedList(observed)}${stoppedList(stopped, nowMs)}${gapList(gaps)}
<p><a href="${page}" aria-label="Details and settings: ${title}">Details and settings</a></p></div></details>`
}

function whereList(keys: readonly string[]): Content {
  const links = keys.map((key, i) => html`${i > 0 && ', '}<a href="${address.repository(key)}/rules">${key}</a>`)
  if (keys.length <= SHOWN.repositories) return keys.length > 0 && html`<p class="note">In ${links}</p>`
  return html`<details><summary>In ${keys.length} repositories</summary><p class="note">${links}</p></details>`
}

function observedList(counts: NonNullable<GuardRow['observed']>): Content {
  const sum = (field: 'judged' | 'passed_without_data') => counts.reduce((all, one) => all + one[field], 0)
  const passed = sum('passed_without_data')
  const rows = counts
    .toSorted((a, b) => b.passed_without_data - a.passed_without_data)
    .slice(0, SHOWN.counts)
    .map((one) => row(one.repository, grouped(one.judged), grouped(one.passed_without_data)))
  const more =
    counts.length > rows.length && html`<p class="note">And ${counts.length - rows.length} more repositories.</p>`
  return (
    counts.length > 0 &&
    html`<details><summary>Judged ${count(sum('judged'), 'version')}${passed > 0 && `; ${grouped(passed)} passed for lack of data`}</summary>${table(['Repository', numbers('Judged'), numbers('Passed without data')], rows, '')}${more}</details>`
  )
}

function stoppedList(stopped: GuardRow['stopped'], nowMs: number): Content {
  const [first, ...others] = stopped.map(
    ({ repository, what, at }) => html`${what} <small>in ${repository}, ${ago(at, nowMs)}</small>`,
  )
  if (others.length === 0) return first && html`<p class="note">Stopped ${first}</p>`
  return html`<details><summary>Stopped ${first}</summary><ul>${others.map((one) => html`<li>${one}</li>`)}</ul></details>`
}

function gapList(gaps: GuardRow['gaps']): Content {
  const lines = gaps.map(({ reason, page }) => html`<li><a href="${page}">${reason}</a></li>`)
  const rest = lines.slice(SHOWN.gaps)
  return (
    lines.length > 0 &&
    html`<div class="uncovered"><h3>Not covered</h3><ul>${lines.slice(0, SHOWN.gaps)}</ul>${rest.length > 0 && html`<details><summary>${count(rest.length, 'more gap')}</summary><ul>${rest}</ul></details>`}</div>`
  )
}
