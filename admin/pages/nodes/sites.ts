/** The first page about nodes, which says whether the sites are all right, and the page of each site. */
import type { z } from 'zod'
import { type HistoryPeriod, type siteShape, sitesShape } from '../../../protocol/rest/shapes/node-history.js'
import { periodLinks } from '../../charts/periods.js'
import { statPanel } from '../../charts/stat-panel.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { listing, numbers, row, table } from '../../table.js'
import { bytes, count, grouped, lengthOfTime, milliseconds, percent } from '../../units.js'
import { type AdminPage, adminPath } from '../page.js'
import { historyCharts, historyOf, historyPanels, PERIODS, periodOf, periodWords, shown } from './history.js'
import { allNodes, nodeTable, partOf, troubleList } from './node-list.js'
import { outageSection } from './outages.js'
import { askedSite, sitePath } from './site-path.js'

export type Site = z.output<typeof siteShape>

/** With more sites, the page has a filter. */
const FEW_SITES = 10

const overview: AdminPage = {
  path: '/admin/sites',
  link: { text: 'Sites', for: 'auditor' },
  show: async (context) => {
    const { rest, query, forms, administers, nowMs } = context
    const period = periodOf(query)
    const [{ sites }, history] = await Promise.all([
      rest.get(api`/mesh/sites`, sitesShape, { period, between: 'false' }),
      historyOf(context),
    ])
    const head = {
      title: 'Sites',
      ...(administers && { create: { text: 'Join a node', path: adminPath`/nodes/join` } }),
    }
    if (sites.length === 0)
      return {
        ...head,
        content: html`<p class="empty">No node has joined. A node keeps packages close to their users.</p>`,
      }
    const wanted = (query.get('name') ?? '').trim().toLowerCase()
    const found = sites.filter(({ site, region }) => `${site} ${region ?? ''}`.toLowerCase().includes(wanted))
    const { items, links } = partOf(found, context)
    const filter = forms.filterForm('Filter', query, (fields) => [
      fields.text('name', 'Site or region'),
      html`<input type="hidden" name="period" value="${period}">`,
    ])
    return {
      ...head,
      content: [
        siteTroubles(sites, period),
        periodLinks(PERIODS, period, context),
        historyPanels(history, sitePanel(sites)),
        sites.length > FEW_SITES && filter,
        html`<section>${listing(siteTable(items, period), links)}</section>`,
        outageSection(history, 'site', nowMs),
        historyCharts(history, false),
      ],
    }
  },
}

const one: AdminPage = {
  path: '/admin/sites/{name*}',
  show: async (context) => {
    const { rest, nowMs } = context
    const site = askedSite(context)
    const history = await historyOf(context, { site })
    const nodes = (await allNodes(rest, { site })).filter(({ last_heartbeat }) => last_heartbeat !== null)
    const { items, links } = partOf(nodes, context)
    return {
      title: `Site ${site}`,
      content: [
        troubleList(nodes),
        history.slowness !== null &&
          html`<p class="notice"><strong>Slow ${periodWords(history.period)}.</strong> ${history.slowness}</p>`,
        periodLinks(PERIODS, history.period, context),
        historyPanels(history),
        historyCharts(history, true),
        outageSection(history, 'name', nowMs),
        html`<section><h2>Nodes</h2>${nodeTable(items, nowMs, 'This site has no nodes any more.')}${links}</section>`,
      ],
    }
  },
}

export const sitePages: readonly AdminPage[] = [overview, one]

/** The worst that can be said of a site now, and the class of `.state` for it. */
export function siteState({ nodes, online, troubles, slowness }: Site): { look: string; text: string } {
  if (nodes === 0) return { look: 'gone', text: 'no nodes left' }
  if (online === 0) return { look: 'offline', text: 'offline' }
  if (online < nodes) return { look: 'pending', text: `${online} of ${nodes} online` }
  if (troubles.length > 0) return { look: 'pending', text: 'needs attention' }
  return slowness === null ? { look: 'online', text: 'online' } : { look: 'pending', text: 'slow' }
}

/** One sentence if all is well, and otherwise what is wrong at the first sites. */
export function siteTroubles(sites: readonly Site[], period: HistoryPeriod): Content {
  const troubled = sites.filter(({ troubles, slowness }) => troubles.length > 0 || slowness !== null)
  const active = sites.filter(({ nodes }) => nodes > 0).length
  if (active === 0) return undefined
  if (troubled.length === 0)
    return html`<p><span class="state online">${active === 1 ? 'The site is' : `All ${count(active, 'site')} are`} online and up to date.</span></p>`
  const lines = troubled.slice(0, FEW_SITES).map(({ site, online, troubles: [first, ...others], slowness }) => {
    const now =
      first !== undefined &&
      ` ${first}${others.length > 0 ? `, and ${count(others.length, 'more needs', 'more need')} attention` : ''}.`
    return html`<li${online === 0 && html` class="problem"`}><a href="${sitePath(site, period)}">${site}</a>:${now}${slowness !== null && ` Slow ${periodWords(period)}. ${slowness}`}</li>`
  })
  return html`<ul class="troubles">${lines}${troubled.length > FEW_SITES && html`<li>and ${count(troubled.length - FEW_SITES, 'more site')}</li>`}</ul>`
}

function sitePanel(sites: readonly Site[]): Html {
  const active = sites.filter(({ nodes }) => nodes > 0)
  const reached = active.filter(({ online }) => online > 0).length
  const sum = (field: 'nodes' | 'online') => active.reduce((total, site) => total + site[field], 0)
  return statPanel({
    title: 'Sites online',
    value: `${reached} of ${active.length}`,
    note: html`<a href="${adminPath`/nodes`}">${sum('online')} of ${count(sum('nodes'), 'node')}</a>`,
    tone: reached < active.length ? 'danger' : sum('online') < sum('nodes') ? 'warning' : 'good',
  })
}

function siteTable(sites: readonly Site[], period: HistoryPeriod): Html {
  const rows = sites.map((one) => {
    const { site, region, figures, outages, outage_seconds: seconds } = one
    const { look, text } = siteState(one)
    return row(
      html`<a href="${sitePath(site, period)}">${site}</a>${region !== null && html` <small>${region}</small>`}`,
      html`<span class="state ${look}">${text}</span>`,
      shown(figures?.wait_p95_ms, milliseconds),
      shown(figures?.round_trip_ms, milliseconds),
      shown(figures?.hit_rate, percent),
      shown(figures?.requests, grouped),
      shown(figures?.line_bytes, bytes),
      shown(figures?.saved_bytes, bytes),
      outages === 0 ? '—' : `${outages}, for ${lengthOfTime(1000 * seconds)}`,
    )
  })
  const columns = ['Wait (95 %)', 'Round trip', 'Hit rate', 'Requests', 'Carried', 'Saved', 'Outages'].map(numbers)
  return table(['Site', 'Status', ...columns], rows, 'There is no such site.')
}
