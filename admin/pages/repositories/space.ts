/** The size and the downloads of a repository over time, the space that its packages and versions occupy, and what their removal would free. */

import { projectShape } from '../../../protocol/rest/shapes/projects.js'
import { statisticsShape } from '../../../protocol/rest/shapes/statistics.js'
import { packageUsageList, versionUsageList } from '../../../protocol/rest/shapes/usage.js'
import { type QuotaForecast, repositoryHistoryShape } from '../../../protocol/rest/shapes/usage-history.js'
import { chartCards } from '../../charts/time-chart.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, numbers, pager, row, table } from '../../table.js'
import { bytes, grouped } from '../../units.js'
import { address } from '../address.js'
import { chosen, orderLinks } from '../operations/storage.js'
import { historyPeriod, quotaNote, repositoryCharts } from '../operations/storage-history.js'
import { countsByDay, downloadCard } from '../packages/downloads.js'
import { nameOf } from '../packages/version.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { holdsPlainFiles, type RepositoryJson, repositoryOf } from './kinds.js'
import { quotaBar } from './quota.js'
import { shareBar } from './sections.js'

const PACKAGE_ORDERS: [order: string, title: string][] = [
  ['largest', 'Largest'],
  ['least_used', 'Longest unused'],
]
const FREES = numbers('Removing it frees')
const SHARED = html`<p class="note">Equal files are stored once, so removing something can free less than its size.</p>`
const PER_PAGE = '100'
/** Few, because the space that each version would free is computed for the page. */
const VERSIONS_PER_PAGE = '50'

const repository: AdminPage = {
  path: '/browse/{repository}/space',
  tab: 'space',
  show: async (context) => {
    const { rest, params, query, path, nowMs } = context
    const key = params.repository ?? ''
    const order = chosen(PACKAGE_ORDERS, query)
    const after = query.get('after')
    const found = await rest.get(api`/repositories/${key}/usage`, packageUsageList, {
      order,
      after: after ?? undefined,
      limit: PER_PAGE,
    })
    const known = await repositoryOf(rest, params)
    const title = `Storage in ${key}`
    if (known.repo_type === 'virtual') return { title, content: await virtualDownloads(known, context) }
    const period = historyPeriod(context)
    const history = await rest.find(api`/repositories/${key}/usage/history`, repositoryHistoryShape, {
      days: period.days,
    })
    const charts = history && repositoryCharts(history, known.quota_bytes, nowMs)
    const isPlain = await holdsPlainFiles(rest, known)
    const linkTo = (name: string) =>
      isPlain ? address.files(key, name) : `${address.repository(key)}/space/versions?${queryOf({ package: name })}`
    const size = sizeCells(found.items)
    const rows = found.items.map((one) =>
      row(
        one.package === '' ? 'Other files' : html`<a href="${linkTo(one.package)}">${one.package}</a>`,
        size(one),
        bytes(one.own_bytes),
        ...(isPlain ? [] : [grouped(one.files)]),
        one.last_download_at === null ? 'never' : ago(one.last_download_at, nowMs),
      ),
    )
    const columns = [isPlain ? 'File' : 'Package', numbers('Size'), FREES, ...(isPlain ? [] : [numbers('Files')])]
    return {
      title,
      content: html`${await quotas(known, history?.quotas ?? [], context)}${charts && html`${period.links}${charts}`}
<h2 id="contents">${isPlain ? 'Files' : 'Packages'}</h2>${rows.length > 0 && orderLinks(context, PACKAGE_ORDERS, order, 'contents')}
${table([...columns, 'Last download'], rows, 'The repository is empty.')}${pager(path, { order, period: period.days }, found, after)}${rows.length > 0 && SHARED}`,
    }
  },
}

/** The quota of the project limits the repository, too. */
async function quotas(
  known: RepositoryJson,
  forecasts: readonly QuotaForecast[],
  { rest, administers, nowMs }: PageContext,
): Promise<Content> {
  const forecast = (kind: QuotaForecast['kind']) =>
    forecasts.filter((one) => one.kind === kind).map((one) => quotaNote(one, nowMs))
  const project =
    known.project === undefined ? undefined : await rest.find(api`/projects/${known.project}`, projectShape)
  const change = known.quota_bytes === null ? 'Set a quota' : 'Change the quota'
  return html`<section class="figures"><div><h2>This repository</h2>${quotaBar(known.used_bytes ?? 0, known.quota_bytes)}${forecast('repository')}${administers && html`<a href="${address.repository(known.key)}/settings#quota">${change}</a>`}</div>
${project && project.quota_bytes !== null && html`<div><h2>Project <a href="${adminPath`/projects/${project.key}`}">${project.name}</a></h2>${quotaBar(project.used_bytes ?? 0, project.quota_bytes)}${forecast('project')}</div>`}</section>`
}

/** The statistics leave out the files of members that the visitor may not see. */
async function virtualDownloads({ key }: RepositoryJson, context: PageContext): Promise<Content> {
  const { days, links } = historyPeriod(context)
  const found = await context.rest.get(api`/repositories/${key}/statistics`, statisticsShape, { days })
  const values = countsByDay(found.days, Number(days), context.nowMs)
  return html`<p>A virtual repository stores nothing itself. Its members show their sizes.</p>
${links}${chartCards(downloadCard([{ name: 'Downloads', values }], context.nowMs))}`
}

/** Sizes with bars, which compare them with the largest on the page. */
function sizeCells(all: readonly { bytes: number }[]): (one: { bytes: number }) => Content {
  const largest = Math.max(...all.map((one) => one.bytes))
  return (one) => html`${bytes(one.bytes)}${shareBar(one.bytes, largest)}`
}

const version: AdminPage = {
  path: '/browse/{repository}/space/versions',
  tab: 'space',
  show: async ({ rest, params, query, path, nowMs }) => {
    const [key, name, after] = [params.repository ?? '', query.get('package') ?? '', query.get('after')]
    const found = await rest.get(api`/repositories/${key}/usage/versions`, versionUsageList, {
      package: name,
      after: after ?? undefined,
      limit: VERSIONS_PER_PAGE,
    })
    const size = sizeCells(found.items)
    const rows = found.items.map((one) =>
      row(
        html`${nameOf(one)}${one.tags.filter((tag) => tag !== nameOf(one)).map((tag) => html` <span class="tag">${tag}</span>`)}`,
        size(one),
        bytes(one.own_bytes),
        ago(one.published_at, nowMs),
      ),
    )
    return {
      title: `Storage of ${name}`,
      trail: [{ text: 'All packages', path: `${address.repository(key)}/space` }],
      content: html`<h2><a href="${address.package(key, name)}">${name}</a></h2>
${table(['Version', numbers('Size'), FREES, 'Published'], rows, 'Only packages that are published here have versions to list.')}${pager(path, { package: name }, found, after)}${rows.length > 0 && SHARED}`,
    }
  },
}

export const spacePages: readonly AdminPage[] = [repository, version]
