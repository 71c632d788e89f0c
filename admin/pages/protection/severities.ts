/** The counts of stored versions by severity with their trend, for the page Protection, and the page with the versions behind one count. */
import type { z } from 'zod'
import { REFUSAL_WORDS } from '../../../protocol/rest/shapes/refusal-words.js'
import { countedVersionList, severityCountsShape } from '../../../protocol/rest/shapes/severities.js'
import {
  COUNTED_SEVERITIES,
  type CountedSeverity,
  SEVERITY_TITLES,
} from '../../../protocol/rest/shapes/severity-words.js'
import { chosenPeriod, DAILY_PERIODS, periodLinks } from '../../charts/periods.js'
import { COUNTS } from '../../charts/scale.js'
import { type StatPanel, statPanel, statPanels } from '../../charts/stat-panel.js'
import { lastDays, type TimeSlots } from '../../charts/time-axis.js'
import { type ChartColour, chartCard, chartCards, timeChart } from '../../charts/time-chart.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, numbers, pager, row, table } from '../../table.js'
import { grouped } from '../../units.js'
import { address } from '../address.js'
import { advisoryLink } from '../advisories/words.js'
import { clipped, shortened } from '../packages/version.js'
import type { AdminPage, PageContext } from '../page.js'
import { blockAddress } from '../repositories/blocks.js'
import { inWords } from '../repositories/sections.js'

type CountedDays = z.output<typeof severityCountsShape>['days']
type CountedVersion = z.output<typeof countedVersionList>['items'][number]

const PATH = '/admin/protection/severities'
const PER_PAGE = '50'
const MOST_REPOSITORIES = 100

/** `tone`: that of a count above 0. A count of 0 is never green, because it says nothing about what was not examined. */
const LOOKS: Readonly<Record<CountedSeverity, { colour: ChartColour; tone?: StatPanel['tone'] }>> = {
  malware: { colour: 'red', tone: 'danger' },
  critical: { colour: 'purple', tone: 'danger' },
  high: { colour: 'orange', tone: 'warning' },
  moderate: { colour: 'blue' },
  low: { colour: 'green' },
  unrated: { colour: 'grey' },
  unexamined: { colour: 'grey', tone: 'warning' },
}

export async function severitySection(context: PageContext, repository: string | undefined): Promise<Content> {
  const { rest, query, nowMs } = context
  const counted = await rest.get(api`/protection/severities`, severityCountsShape, { repository })
  const { counts, days, left_out: leftOut } = counted
  if (counts === null)
    return html`<p class="notice">The stored versions are being counted. Reload this page in a moment.</p>`
  const period = chosenPeriod(DAILY_PERIODS, query, '30')
  const slots = lastDays(Number(period), nowMs)
  const first = days.slice(0, -1).find(({ day }) => Date.parse(day) >= slots.startMs)
  const panels = COUNTED_SEVERITIES.map((severity) =>
    statPanel({
      title: SEVERITY_TITLES[severity],
      value: grouped(counts[severity]),
      note: first && changeSince(first.day, counts[severity] - first.counts[severity]),
      path: listPath(severity, repository),
      tone: counts[severity] > 0 ? LOOKS[severity].tone : undefined,
    }),
  )
  const chart = (title: string, severities: readonly CountedSeverity[]) =>
    chartCard({ title }, trend(title, severities, days, slots))
  return html`<div class="severities"><div class="heading"><p class="note">Stored versions, each under its worst advisory, counted ${ago(counted.counted_at, nowMs)}${!counted.is_current && ', before the newest changes'}.${leftOut.length > 0 && ` You may see only a part of ${inWords(leftOut)}, which the counts leave out.`}</p>${periodLinks(DAILY_PERIODS, period, context)}</div>
${statPanels('Stored versions by severity', panels)}${chartCards(
  chart('Malware, critical and high', ['malware', 'critical', 'high']),
  chart('Moderate, low and not rated', ['moderate', 'low', 'unrated']),
  chart('Not examined', ['unexamined']),
)}</div>`
}

function changeSince(day: string, change: number): string {
  const date = new Date(day).toLocaleDateString('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' })
  const words = change === 0 ? 'as on' : `${grouped(Math.abs(change))} ${change > 0 ? 'more' : 'fewer'} since`
  return `${words} ${date.replace(' ', '\u00a0')}`
}

/** Bars would draw a count of 0 like a day without a count, so the trend has lines. */
function trend(title: string, severities: readonly CountedSeverity[], days: CountedDays, slots: TimeSlots): Html {
  const byTime = new Map(days.map(({ day, counts }) => [Date.parse(day), counts]))
  const series = severities.map((severity) => ({
    name: SEVERITY_TITLES[severity],
    colour: LOOKS[severity].colour,
    values: Array.from(
      { length: slots.length },
      (_, at) => byTime.get(slots.startMs + at * slots.stepMs)?.[severity] ?? null,
    ),
  }))
  const latest = severities.reduce((sum, severity) => sum + (days.at(-1)?.counts[severity] ?? 0), 0)
  return timeChart({
    label: `${title} on each day, last ${grouped(latest)}`,
    kind: 'lines',
    slots,
    series,
    unit: COUNTS,
  })
}

function listPath(severity: string, repository: string | undefined): string {
  return `${PATH}/${severity}${repository === undefined ? '' : `?${queryOf({ repository })}`}`
}

export const severityPages: readonly AdminPage[] = [
  {
    path: `${PATH}/{severity}`,
    show: async (context) => {
      const { rest, params, query, path } = context
      const [repository, after] = [filledValue(query, 'repository'), query.get('after')]
      const asked = { repository, after: after ?? undefined, limit: PER_PAGE }
      const page = await rest.get(api`/protection/severities/${params.severity ?? ''}`, countedVersionList, asked)
      const { counts } = await rest.get(api`/protection/severities`, severityCountsShape, { repository })
      const severity = COUNTED_SEVERITIES.find((one) => one === params.severity) ?? 'unexamined'
      const links = COUNTED_SEVERITIES.map(
        (one) =>
          html`<a href="${listPath(one, repository)}"${one === severity && html` aria-current="true"`}>${SEVERITY_TITLES[one]}${counts !== null && ` ${grouped(counts[one])}`}</a>`,
      )
      const rows = page.items.map((one) => versionRow(one, context))
      const uncovered = after === null && page.repositories.length > 0 && uncoveredTable(page.repositories)
      const columns = ['Version', 'Repository', severity === 'unexamined' ? 'Why' : 'Advisory', 'Now', '']
      const empty = counts ? 'The last count found no such version.' : 'The stored versions are being counted.'
      return {
        title: `${SEVERITY_TITLES[severity]}${repository === undefined ? '' : ` in ${repository}`}`,
        content: html`<nav class="orders" aria-label="Severity">${links}</nav>${uncovered}${(rows.length > 0 || !uncovered) && table(columns, rows, empty)}${pager(path, { repository }, page, after)}`,
      }
    },
  },
]

function uncoveredTable(all: z.output<typeof countedVersionList>['repositories']): Html {
  const rows = all
    .slice(0, MOST_REPOSITORIES)
    .map(({ repository, versions, reason }) =>
      row(html`<a href="${address.repository(repository)}">${repository}</a>`, grouped(versions), reason),
    )
  const more = all.length > rows.length && html`<p class="note">And ${all.length - rows.length} more repositories.</p>`
  return html`${table(['Whole repository', numbers('Versions'), 'Why'], rows, '')}${more}`
}

function versionRow(one: CountedVersion, { administers }: PageContext) {
  const { repository, package: name, version, tags, platform, advisory, inside, reason, refusal } = one
  const label = tags.length > 0 ? `${name}:${tags.join(', ')}` : `${name} ${shortened(version)}`
  const page = refusal ? address.why(repository, name, version) : address.package(repository, name, tags[0] ?? version)
  const block = blockAddress(repository, { name, versions: tags[0] ?? version, reason: advisory ?? undefined })
  return row(
    html`<a href="${page}">${label}</a>${platform !== null && html` <small>${platform}</small>`}`,
    repository,
    html`${reason !== null && `${clipped(reason)} `}${advisory !== null && advisoryLink(advisory)}${inside !== null && html` <small>in ${inside}</small>`}`,
    refusal ? html`<span class="tag">${REFUSAL_WORDS[refusal.rule]}</span>` : html`<strong>served</strong>`,
    !refusal && administers && html`<a class="way" href="${block}" aria-label="Block ${label}">Block</a>`,
  )
}
