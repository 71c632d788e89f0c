/** The home page of those who operate the registry: what needs attention, space, backups, traffic, nodes and jobs. */
import type { z } from 'zod'
import { trafficList } from '../../../protocol/rest/shapes/activity.js'
import { diskShape } from '../../../protocol/rest/shapes/disk.js'
import { jobList } from '../../../protocol/rest/shapes/jobs.js'
import { nodeHistoryShape } from '../../../protocol/rest/shapes/node-history.js'
import { overviewShape } from '../../../protocol/rest/shapes/overview.js'
import { statPanel, statPanels } from '../../charts/stat-panel.js'
import { chartCards } from '../../charts/time-chart.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { ago, type LivePart, live, row, table } from '../../table.js'
import { bytes, count, duration } from '../../units.js'
import { type AdminPage, adminPath } from '../page.js'
import { inboxSection } from '../protection/inbox.js'
import { alarmList, ifAnswered } from './alarms.js'
import { downloadsCard, savedCard, TRAFFIC_HOURS } from './charts.js'
import { type Job, outcomeOf, stateOf, titleOf } from './job-words.js'
import { diskWords } from './storage.js'

type Overview = z.output<typeof overviewShape>

const [SHOWN_NODES, SHOWN_JOBS] = [10, 5]

export const overviewPages: readonly AdminPage[] = [
  {
    path: '/admin/operations',
    link: { text: 'Overview', for: 'auditor' },
    show: async ({ rest, nowMs, path, administers }) => ({
      title: 'Overview',
      content: [await inboxSection(rest, administers), live(path, await operationsNow(rest, nowMs))],
    }),
    live: ({ rest, nowMs }) => operationsNow(rest, nowMs),
  },
]

/** This part changes slowly, and many people keep it open. REST decides what each of them sees. */
export async function operationsNow(rest: RestReader, nowMs: number): Promise<LivePart> {
  const [overview, alarms, traffic, history, disk, jobs, backups] = await Promise.all([
    rest.get(api`/overview`, overviewShape),
    alarmList(rest),
    ifAnswered(rest, api`/traffic`, trafficList, { hours: String(TRAFFIC_HOURS) }),
    ifAnswered(rest, api`/mesh/history`, nodeHistoryShape, { period: 'day' }),
    ifAnswered(rest, api`/disk`, diskShape),
    ifAnswered(rest, api`/jobs`, jobList, { limit: String(SHOWN_JOBS) }),
    ifAnswered(rest, api`/jobs`, jobList, { kind: 'backup', state: 'done', limit: '1' }),
  ])
  const { nodes, version, started_at, changes, fleet } = overview
  const [backup] = backups?.items ?? []
  const panels = [
    disk && {
      title: 'Disk',
      path: '/admin/usage',
      value: `${bytes(disk.free_bytes)} free`,
      note: diskWords(disk, nowMs),
    },
    backups && {
      title: 'Last backup',
      path: '/admin/backups',
      value: backup ? ago(backup.ended_at, nowMs) : 'none',
      note: backup ? outcomeOf(backup) : 'The job for backups has not made one.',
    },
    { title: 'Nodes', path: '/admin/sites', value: onlineNodes(nodes), note: behind(nodes ?? []) },
  ]
  return {
    isChanging: true,
    everySeconds: 5,
    content: html`${alarms}${statPanels(
      'Status',
      panels.map((panel) => panel && statPanel(panel)),
    )}
${chartCards(traffic && downloadsCard(traffic.items, nowMs), history && savedCard(history))}
<section><h2>Nodes</h2>${nodeTable(nodes, nowMs)}</section>
${jobs && html`<section><h2>Latest jobs</h2>${jobTable(jobs.items, nowMs)}</section>`}
<p class="note">Cairn ${version}, running for ${since(nowMs - Date.parse(started_at))}. The log of the fleet ${fleet} has ${count(changes, 'change')}.</p>`,
  }
}

/** Seconds are left out, because they would make an open page update constantly. */
function since(ms: number): string {
  return ms < 60_000 ? 'less than a minute' : duration(ms)
}

function jobTable(jobs: readonly Job[], nowMs: number): Html {
  const rows = jobs.map((job) =>
    row(
      html`<a href="${adminPath`/jobs/${job.id}`}">${titleOf(job.kind)}</a>`,
      stateOf(job),
      ago(job.started_at ?? job.due_at, nowMs),
      outcomeOf(job),
    ),
  )
  return table(['Job', 'Status', 'Started', 'Outcome'], rows, 'No job has run yet.')
}

function behind(nodes: NonNullable<Overview['nodes']>): string {
  const late = nodes.filter(({ lag }) => lag !== null && lag > 0).length
  return late === 0 ? 'None is behind.' : `${late} ${late === 1 ? 'is' : 'are'} behind.`
}

function onlineNodes(nodes: Overview['nodes']): string {
  if (!nodes) return '—'
  const joined = nodes.filter(({ status }) => status !== 'pending')
  return `${joined.filter(({ status }) => status === 'online').length} of ${joined.length} online`
}

function nodeTable(nodes: Overview['nodes'], nowMs: number): Html {
  if (!nodes) return html`<p class="empty">Log in to see the nodes.</p>`
  const trouble = ({ status, lag }: (typeof nodes)[number]) => (status === 'offline' ? 2 : lag ? 1 : 0)
  return table(
    ['Node', 'State', 'Behind', 'Cache', 'Last heard'],
    nodes
      .toSorted((a, b) => trouble(b) - trouble(a))
      .slice(0, SHOWN_NODES)
      .map((node) => nodeRow(node, nowMs)),
    html`No node has joined. <a href="${adminPath`/nodes/join`}">Join the first one</a>`,
  )
}

function nodeRow(node: NonNullable<Overview['nodes']>[number], nowMs: number) {
  const { id, name, status, url, lag, cache_used_bytes: used, cache_limit_bytes: limit } = node
  return row(
    html`${id !== undefined ? html`<a href="${adminPath`/nodes/${id}`}">${name || 'unnamed'}</a>` : name || 'unnamed'} <small>${url !== null && link(url)}</small>`,
    html`<span class="state ${status}">${status === 'pending' ? 'not joined yet' : status}</span>`,
    lag === null ? '—' : lag === 0 ? 'up to date' : count(lag, 'change'),
    used === null || limit === null ? '—' : meter(used, limit),
    node.last_heartbeat === null ? 'never' : ago(node.last_heartbeat, nowMs),
  )
}

function meter(used: number, limit: number): Html {
  return html`<meter min="0" max="${Math.max(1, limit)}" value="${Math.min(used, limit)}" aria-label="Used"></meter> ${bytes(used)} of ${bytes(limit)}`
}

/** Nodes report their own URLs, so only http and https URLs become links. */
function link(url: string): Content {
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) return undefined
  return html`<a href="${url}" rel="noopener noreferrer">${new URL(url).host}</a>`
}
