/** The disk, the space that repositories occupy, and what their deletion would free. */
import type { z } from 'zod'
import { diskShape } from '../../../protocol/rest/shapes/disk.js'
import { repositoryUsageList } from '../../../protocol/rest/shapes/usage.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, numbers, pager, row, table } from '../../table.js'
import { bytes, duration } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath } from '../page.js'

const ORDERS: [order: string, title: string][] = [
  ['largest', 'Largest'],
  ['freed', 'Would free most'],
  ['grown', 'Fastest growing'],
  ['least_used', 'Least used'],
  ['key', 'By name'],
]
const PER_PAGE = '100'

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
    const disk = await rest.get(api`/disk`, diskShape)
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
    const { total_bytes: total, free_bytes: free } = disk
    const columns = [...['Size', 'Quota', 'Freed if deleted', 'Growth in 30 days'].map(numbers), 'Last download']
    return {
      title: 'Storage',
      content: html`<section class="card disk"><p class="value">${bytes(free)} free of ${bytes(total)}</p>
<meter max="${total}" value="${total - free}" low="${0.8 * total}" high="${0.95 * total}" optimum="0" aria-label="Used part of the disk"></meter>
<p class="note">${diskWords(disk, nowMs)} The database, backups and other programs may use the same disk.${store !== null && html` With removed files that can still be restored, Cairn stored ${bytes(store.bytes)} at the last <a href="${adminPath`/jobs/schedules/garbage`}">garbage collection</a>, ${ago(store.at, nowMs)}.`}</p></section>
${orderLinks(path, ORDERS, order)}
${table(['Repository', ...columns], rows, 'These repositories are empty.')}${pager(path, { order }, found, after)}`,
    }
  },
}

export function diskWords(disk: z.output<typeof diskShape>, nowMs: number): string {
  const { has_files, growth_bytes_per_day: growth, full_at } = disk
  if (!has_files) return 'The files are in a bucket. This disk has a cache of them.'
  if (growth === null) return 'From tomorrow on, Cairn can tell when the disk will be full.'
  if (growth <= 0) return 'The repositories have not grown lately.'
  const left = full_at === null ? 'more than ten years' : duration(Date.parse(full_at) - nowMs)
  return `At ${bytes(growth)} a day, the disk will be full in ${left}.`
}

export const storagePages: readonly AdminPage[] = [repositories]

export function chosen(orders: readonly [order: string, title: string][], query: URLSearchParams): string {
  const asked = query.get('order')
  return orders.find(([order]) => order === asked)?.[0] ?? orders[0]?.[0] ?? ''
}

/** Links to the same list in other orders. */
export function orderLinks(path: string, orders: readonly [order: string, title: string][], order: string): Content {
  return html`<nav class="orders" aria-label="Order">${orders.map(([one, title]) => html`<a href="${path}?order=${one}"${one === order && html` aria-current="true"`}>${title}</a>`)}</nav>`
}
