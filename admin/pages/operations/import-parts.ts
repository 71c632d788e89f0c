/** The tables and sentences that describe an import. */
import type { z } from 'zod'
import type { ImportStatus, ImportSurvey, importSummary } from '../../../protocol/rest/shapes/imports.js'
import { type Content, html } from '../../html.js'
import { ago, numbers, row, table } from '../../table.js'
import { bytes, count, duration, grouped } from '../../units.js'
import { address } from '../address.js'
import { adminPath, type LiveContext } from '../page.js'

export type ImportSummaryJson = z.output<typeof importSummary>

const STATES: Record<ImportSummaryJson['state'], [words: string, look: string]> = {
  planning: ['reading the source', 'pending'],
  planned: ['waits for a yes', 'pending'],
  copying: ['copying', 'pending'],
  copied: ['copied', 'online'],
  finished: ['finished', 'online'],
  stopped: ['stopped', ''],
  failed: ['failed', 'offline'],
}

export function isAtWork({ state }: ImportSummaryJson): boolean {
  return state === 'planning' || state === 'copying'
}

export function importState({ state }: ImportSummaryJson): Content {
  const [words, look] = STATES[state]
  return html`<span class="state ${look}">${words}</span>`
}

export function skippedBy({ skipped_validators: skipped }: ImportSummaryJson): Content {
  const lines = skipped.map(
    ({ repository, validators }) => html`<li>Versions for ${repository} skip ${validators.join(', ')}.</li>`,
  )
  return (
    lines.length > 0 &&
    html`<ul class="notice troubles"><li>The plan says <code>validate: false</code>.</li>${lines}</ul>`
  )
}

export function openDifferences({ name, rounds: [round], differences }: ImportStatus): Content {
  const { open, first } = differences
  const isRefused = round?.is_last === true && Boolean(round.differences)
  const lines = first.map(({ difference, reason }) => html`<li class="subject">${difference?.name}: ${reason}</li>`)
  return [
    isRefused &&
      html`<p class="problem" role="alert">Do not switch yet. Resolve or accept each difference, and repeat the last round.</p>`,
    open > 0 &&
      html`<ul class="notice troubles"><li>The <a href="${adminPath`/imports/${name}/report`}">report</a> has ${count(open, 'open difference')} from the source.</li>${lines}</ul>`,
  ]
}

export function progressOf({ progress }: ImportSummaryJson): Content {
  if (!progress) return html`<p>It waits for its turn.</p>`
  const { repository, done, total, seconds_left: left } = progress
  if (!total) return html`<p>Listing ${repository}: ${count(done.files, 'file')} so far.</p>`
  const [value, max] = total.bytes > 0 ? [done.bytes, total.bytes] : [done.files, Math.max(1, total.files)]
  return html`<p><progress value="${value}" max="${max}" aria-label="Copied so far"></progress></p>
<p>Copying ${repository}: ${grouped(done.files)} of ${count(total.files, 'file')}, ${bytes(done.bytes)} of ${bytes(total.bytes)}.${left !== null && ` About ${duration(Math.max(1, left) * 1000)} left.`}</p>`
}

export function surveyOf(survey: ImportSurvey, { formatOf }: Pick<LiveContext, 'formatOf'>): Content {
  const rows = survey.repositories.map((one) =>
    row(
      one.from,
      one.key ?? html`<span class="state">skipped</span>`,
      html`${formatOf(one.format)} <small>${one.type}</small>`,
      grouped(one.files),
      bytes(one.bytes),
      one.notes.map((note) => html`<div class="subject">${note}</div>`),
    ),
  )
  const columns = ['At the source', 'Here', 'Format', numbers('Files'), numbers('Size'), 'To know']
  return html`<p>${survey.product} holds ${count(survey.files, 'file')} with ${bytes(survey.bytes)}. The first round takes about ${duration(Math.max(1, survey.seconds) * 1000)}.</p>
<ul>${survey.notes.map((note) => html`<li>${note}</li>`)}</ul>
${table(columns, rows, 'The source has no repositories that these credentials may see.')}`
}

export function copiedRepositories({ repositories }: ImportStatus): Content {
  const rows = repositories.map(({ from, key, copied, waiting, failed, quarantined, problem }) =>
    row(
      html`${from}${problem !== null && html`<div class="subject">${problem}</div>`}`,
      html`<a href="${address.repository(key)}">${key}</a>${quarantined > 0 && html`<div><a href="${address.repository(key)}/quarantine">${count(quarantined, 'version')} in quarantine</a></div>`}`,
      grouped(copied.files),
      bytes(copied.bytes),
      grouped(waiting),
      grouped(failed),
    ),
  )
  const columns = ['At the source', 'Here', ...['Files', 'Size', 'Waiting', 'Failed'].map(numbers)]
  return rows.length > 0 && html`<section><h2>Repositories</h2>${table(columns, rows, '')}</section>`
}

export function endedRounds({ rounds }: ImportSummaryJson, nowMs: number): Content {
  const rows = rounds.map((one) =>
    row(
      `${one.round}${one.is_last ? ' (last)' : ''}`,
      ago(one.ended_at, nowMs),
      duration(Math.max(1, one.seconds) * 1000),
      ...[one.files, one.removed, one.failed].map(grouped),
      one.differences === undefined ? '' : grouped(one.differences),
    ),
  )
  const columns = ['Round', 'Ended', ...['Took', 'Copied', 'Removed', 'Failed', 'Differences'].map(numbers)]
  // A note that several rounds repeat is shown with the oldest of them.
  const rounded = new Map(rounds.flatMap(({ round, notes = [] }) => notes.map((note) => [note, round] as const)))
  const notes = [...rounded].map(([note, round]) => html`<p>Round ${round}: ${note}</p>`)
  return rows.length > 0 && html`<section><h2>Rounds</h2>${table(columns, rows, '')}${notes}</section>`
}
