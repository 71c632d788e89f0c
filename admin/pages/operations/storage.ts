/** When the disk and the quotas will be full, the size of the registry over time, and the space that each repository occupies. */

import { type DiskJson, diskSentence, diskShape } from '../../../protocol/rest/shapes/disk.js'
import { basisWords, fullWords } from '../../../protocol/rest/shapes/forecast.js'
import { repositoryUsageList } from '../../../protocol/rest/shapes/usage.js'
import { quotaForecastList, registryHistoryShape } from '../../../protocol/rest/shapes/usage-history.js'
import { statPanel, statPanels } from '../../charts/stat-panel.js'
import { chartCards } from '../../charts/time-chart.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, numbers, pager, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import { downloadCard } from '../packages/downloads.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { historyPeriod, quotaTable, registrySizeCard, toneOf } from './storage-history.js'

const ORDERS: [order: string, title: string][] = [
  ['largest', 'Largest'],
  ['freed', 'Would free most'],
  ['grown', 'Fastest growing'],
  ['least_used', 'Least used'],
  ['key', 'By name'],
]
const PER_PAGE = '100'
const FIRST_QUOTAS = '10'

const repositories: AdminPage = {
  path: '/admin/usage',
  link: { text: 'Storage', for: 'auditor' },
  show: async ({ rest, query, path, nowMs }) => {
    const order = chosen(ORDERS, query)
    const after = query.get('after')
    const found = await rest.get(api`/usage`, repositoryUsageList, {
      order,
      after: after ?? undefined,
      limit: PER_PAGE,
    })
    const period = historyPeriod({ path, query })
    const [disk, history, quotas] = await Promise.all([
      rest.get(api`/disk`, diskShape),
      rest.find(api`/usage/history`, registryHistoryShape, { days: period.days }),
      rest.find(api`/usage/quotas`, quotaForecastList, { limit: FIRST_QUOTAS }),
    ])
    const stored = found.items.filter(({ files, quota_bytes }) => files > 0 || quota_bytes !== null)
    const most = Math.max(1, ...stored.map(({ stored_bytes }) => stored_bytes))
    const rows = stored.map(({ repository, stored_bytes: size, quota_bytes: quota, grown_bytes: grown, ...one }) =>
      row(
        html`<a href="${address.repository(repository)}/space">${repository}</a>`,
        html`${bytes(size)} <meter max="${most}" value="${size}" aria-label="Compared with the largest"></meter>`,
        quota === null ? '—' : `${Math.round((100 * size) / Math.max(1, quota))}\u00a0% of ${bytes(quota)}`,
        bytes(one.own_bytes),
        grown === null ? '—' : `${grown < 0 ? '−' : '+'}${bytes(Math.abs(grown))}`,
        ago(one.last_download_at, nowMs),
      ),
    )
    const { store } = found
    const charts =
      history &&
      chartCards(
        registrySizeCard(history, nowMs),
        downloadCard([{ name: 'Downloads', values: history.days.map(({ downloads }) => downloads) }], nowMs),
      )
    const columns = [...['Size', 'Quota', 'Freed if removed', 'Growth in 30 days'].map(numbers), 'Last download']
    return {
      title: 'Storage',
      content: html`${diskPanels(disk, nowMs)}
${charts && html`${period.links}${charts}`}${quotas && quotaTable(quotas, nowMs)}
<h2 id="repositories">Repositories</h2>${orderLinks({ path, query }, ORDERS, order, 'repositories')}
${table(['Repository', ...columns], rows, 'These repositories are empty.')}${pager(path, { order, period: period.days }, found, after)}
${store !== null && html`<p class="note">With removed files that can still be restored, Cairn stored ${bytes(store.bytes)} at the last <a href="${adminPath`/jobs/schedules/garbage`}">garbage collection</a>, ${ago(store.at, nowMs)}.</p>`}`,
    }
  },
}

function diskPanels(disk: DiskJson, nowMs: number): Content {
  const { total_bytes: total, free_bytes: free } = disk
  const meter = html`<meter max="${total}" value="${total - free}" low="${0.8 * total}" high="${0.95 * total}" optimum="0" aria-label="Used part of the disk"></meter>`
  return html`<div class="disk">${statPanels(
    'Disk',
    statPanel({
      title: 'When is the disk full?',
      value: disk.has_files ? fullWords(disk, free) : 'The files are in a bucket',
      note: `${disk.has_files ? '' : 'This disk has a cache of them. '}${basisWords(disk, bytes)}`,
      tone: toneOf(disk, nowMs),
    }),
    statPanel({
      title: 'Disk',
      value: `${bytes(free)} free of ${bytes(total)}`,
      note: html`${meter}The database, backups and other programs may use the same disk. The forecast leaves out their growth.`,
    }),
  )}</div>`
}

/** A short forecast for the home page. */
export function diskWords(disk: DiskJson, nowMs: number): string {
  return diskSentence(disk, nowMs)
}

export const storagePages: readonly AdminPage[] = [repositories]

export function chosen(orders: readonly [order: string, title: string][], query: URLSearchParams): string {
  const asked = query.get('order')
  return orders.find(([order]) => order === asked)?.[0] ?? orders[0]?.[0] ?? ''
}

/** Links to the same list in other orders. They keep the period of the charts. `anchor`: the id of the list's heading. */
export function orderLinks(
  { path, query }: Pick<PageContext, 'path' | 'query'>,
  orders: readonly [order: string, title: string][],
  order: string,
  anchor: string,
): Content {
  const linkTo = (one: string) =>
    `${path}?${queryOf({ order: one, period: query.get('period') ?? undefined })}#${anchor}`
  return html`<nav class="orders" aria-label="Order">${orders.map(([one, title]) => html`<a href="${linkTo(one)}"${one === order && html` aria-current="true"`}>${title}</a>`)}</nav>`
}
