/** The list of nodes, with those that need attention first. It reads all of them, so that trouble is never on a later page. */
import type { z } from 'zod'
import { troubleOf } from '../../../protocol/rest/shapes/node-trouble.js'
import { nodeList, type nodeShape } from '../../../protocol/rest/shapes/nodes.js'
import type { FieldChoice } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestQuery, type RestReader } from '../../rest.js'
import { ago, listing, numbers, pager, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { sitePath } from './site-path.js'

export type ListedNode = z.output<typeof nodeShape>

const STATUSES: readonly FieldChoice[] = [
  ['', 'all'],
  'online',
  'offline',
  ['pending', 'not joined yet'],
  ['key', 'join keys'],
  ['revoked', 'removed'],
]
const NAMED = 10
const PER_PAGE = 50

export const nodeListPage: AdminPage = {
  path: '/admin/nodes',
  link: { text: 'Nodes', for: 'auditor' },
  show: async (context) => {
    const { rest, query, forms, administers, nowMs } = context
    const wanted = { name: filledValue(query, 'name'), status: filledValue(query, 'status') }
    const all = await allNodes(rest)
    const { items, links } = partOf(wanted.name || wanted.status ? await allNodes(rest, wanted) : all, context)
    const empty =
      all.length > 0 ? 'There is no such node.' : 'No node has joined. A node keeps packages close to their users.'
    return {
      title: 'Nodes',
      ...(administers && { create: { text: 'Join a node', path: adminPath`/nodes/join` } }),
      content: [
        troubleList(all) ?? allClear(all),
        all.length > 1 &&
          forms.filterForm('Filter', query, (fields) => [
            fields.text('name', 'Name, site, address or version'),
            fields.select('status', 'Status', STATUSES),
          ]),
        listing(nodeTable(items, nowMs, empty), links),
      ],
    }
  },
}

/** Nodes in trouble come first: the offline ones, and then the farthest behind. Those that have left come last. */
export async function allNodes(rest: RestReader, filter: RestQuery = {}): Promise<ListedNode[]> {
  const nodes: ListedNode[] = []
  for (let after: string | null | undefined; after !== null;) {
    const page: z.output<typeof nodeList> = await rest.get(api`/edge-nodes`, nodeList, {
      ...filter,
      after,
      limit: '1000',
    })
    nodes.push(...page.items)
    after = page.next
  }
  const rank = (node: ListedNode) => {
    if (troubleOf(node) !== '') return node.lag ?? 0
    return node.status === 'revoked' || node.replaced_by !== null ? -2 : -1
  }
  const isOut = (node: ListedNode) => Number(node.status === 'offline' && node.replaced_by === null)
  return nodes.sort(
    (a, b) => isOut(b) - isOut(a) || rank(b) - rank(a) || (a.name < b.name ? -1 : Number(a.name > b.name)),
  )
}

/** The part of a long list that the page's query asks for, and the links to the other parts. */
export function partOf<Item>(
  all: readonly Item[],
  { path, query }: Pick<PageContext, 'path' | 'query'>,
): { items: Item[]; links: Content } {
  const { after: asked, ...filter } = Object.fromEntries(query)
  const start = Math.max(0, Math.floor(Number(asked)) || 0)
  const next = all.length > start + PER_PAGE ? String(start + PER_PAGE) : null
  return { items: all.slice(start, start + PER_PAGE), links: pager(path, filter, { next }, asked ?? null) }
}

/** Names the nodes that are offline, behind, outdated or alarmed. undefined: there are none. */
export function troubleList(nodes: readonly ListedNode[]): Html | undefined {
  const troubled = nodes.filter((node) => troubleOf(node) !== '')
  if (troubled.length === 0) return undefined
  const lines = troubled
    .slice(0, NAMED)
    .map(
      (node) => html`<li${node.status === 'offline' && html` class="problem"`}>${linkTo(node)} ${troubleOf(node)}</li>`,
    )
  return html`<ul class="troubles">${lines}${troubled.length > NAMED && html`<li>and ${troubled.length - NAMED} more</li>`}</ul>`
}

function allClear(nodes: readonly ListedNode[]): Content {
  const online = nodes.filter(({ status }) => status === 'online').length
  const all = online === 1 ? 'The node is' : `All ${count(online, 'node')} are`
  return online > 0 && html`<p><span class="state online">${all} online and up to date.</span></p>`
}

export function nodeTable(nodes: readonly ListedNode[], nowMs: number, empty: string): Html {
  const rows = nodes.map((node) =>
    row(
      linkTo(node),
      [
        stateOf(node),
        node.lag !== null && below(node.status === 'offline' ? ['heard ', heardOf(node, nowMs)] : lagOf(node)),
      ],
      placeOf(node),
      addressOf(node),
      node.version ?? '—',
      cacheOf(node),
      repositoriesOf(node),
    ),
  )
  const columns = ['Node', 'Status', 'Site', 'Address', 'Version', numbers('Cache'), 'Repositories']
  return table(columns, rows, empty)
}

/** The exact time of a recent heartbeat is left out, because it would make an open page update constantly. */
export function heardOf({ last_heartbeat: at }: ListedNode, nowMs: number): Content {
  if (at === null) return 'never'
  return nowMs - Date.parse(at) < 60_000 ? 'just now' : ago(at, nowMs)
}

function linkTo({ id, name }: ListedNode): Content {
  return html`<a href="${adminPath`/nodes/${id}`}">${name || id}</a>`
}

export function stateOf({ status, replaced_by: successor }: ListedNode): Content {
  const text = { key: 'join key', pending: 'not joined yet', revoked: 'removed', online: status, offline: status }[
    status
  ]
  return html`<span class="state ${status}">${text}</span>${successor !== null && html` <small>replaced by <a href="${adminPath`/nodes/${successor}`}">a newer node</a></small>`}`
}

export function placeOf({ site, region, is_hub }: ListedNode): Content {
  const more = [region !== null && `region ${region}`, is_hub && 'hub'].filter((one) => typeof one === 'string')
  if (site === null) return more.join(', ') || '—'
  return html`<a href="${sitePath(site)}">${site}</a>${more.length > 0 && below(more.join(', '))}`
}

/** The URL that clients use, and the address that the primary hears from, if that is another one. */
export function addressOf({ url, address }: ListedNode): Content {
  if (url === null) return '—'
  const isOther = address !== null && URL.parse(url)?.hostname.replace(/^\[|\]$/g, '') !== address
  return html`<code>${url}</code>${isOther && below(`from ${address}`)}`
}

function below(content: Content): Html {
  return html` <small class="below">${content}</small>`
}

export function lagOf({ lag }: ListedNode): Content {
  return lag === null ? '—' : lag === 0 ? 'up to date' : html`<span class="tag wait">${count(lag, 'change')}</span>`
}

export function cacheOf({ cache_used_bytes: used, cache_limit_bytes: limit }: ListedNode): string {
  return used === null || limit === null ? '—' : `${bytes(used)} of ${bytes(limit)}`
}

export function repositoriesOf({ repositories }: ListedNode): string {
  return repositories.includes('*') ? 'all' : repositories.join(', ')
}
