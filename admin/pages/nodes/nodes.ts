/** Edge nodes: which of them is behind, and for each one its status, the repositories that it may hold and its sync policies. */

import type { z } from 'zod'
import { nodeList, nodeShape } from '../../../protocol/rest/shapes/nodes.js'
import type { FieldChoice } from '../../fields.js'
import { filledValue, listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, type LivePart, listing, live, numbers, pager, properties, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { anywayBox, demandExisting } from '../existing-names.js'
import { type AdminPage, adminPath, type LiveContext, type PageContext } from '../page.js'
import { dropPolicy, policyForm, policyIn, policyList, policySentence, savePolicy } from './sync-policies.js'
import { trafficSection } from './traffic.js'

type Node = z.output<typeof nodeShape>

const STATUSES: readonly FieldChoice[] = [
  ['', 'all'],
  'online',
  'offline',
  ['pending', 'not joined yet'],
  ['key', 'join keys'],
  ['revoked', 'removed'],
]
const NAMED = 10

const list: AdminPage = {
  path: '/admin/nodes',
  link: { text: 'Nodes', for: 'auditor' },
  show: async ({ rest, query, path, forms, administers, nowMs }) => {
    const after = query.get('after')
    const wanted = { name: filledValue(query, 'name'), status: filledValue(query, 'status') }
    const nodes = await rest.get(api`/edge-nodes`, nodeList, { ...wanted, after: after ?? undefined })
    const isWhole = nodes.next === null && after === null && !wanted.name && !wanted.status
    const all = isWhole ? nodes : await rest.get(api`/edge-nodes`, nodeList, { limit: '1000' })
    const rows = nodes.items
      .toSorted(byTrouble)
      .map((one) =>
        row(
          html`${linkTo(one)}${one.version !== null && html` <small>${one.version}</small>`}`,
          state(one),
          lagOf(one),
          heardOf(one, nowMs),
          placeOf(one),
          cache(one),
          repositoriesOf(one),
        ),
      )
    const columns = ['Node', 'Status', 'Behind', 'Last heard', 'Site', numbers('Cache'), 'Repositories']
    const empty = isWhole ? 'No node has joined. A node keeps packages close to their users.' : 'There is no such node.'
    return {
      title: 'Nodes',
      ...(administers && { create: { text: 'Join a node', path: adminPath`/nodes/join` } }),
      content: [
        summary(all),
        (!isWhole || all.items.length > NAMED) &&
          forms.filterForm('Filter', query, (fields) => [
            fields.text('name', 'Name, site or region'),
            fields.select('status', 'Status', STATUSES),
          ]),
        listing(table(columns, rows, empty), pager(path, wanted, nodes, after)),
      ],
    }
  },
}

const one: AdminPage = {
  path: '/admin/nodes/{name}',
  show: async (context) => {
    const known = await nodeOf(context)
    return {
      title: `Node ${known.name || known.id}`,
      ...(context.administers && { create: { text: 'New sync policy', form: policyForm(context) } }),
      content: html`<div class="node-facts">${live(context.path, nodePart(known, context))}</div>
<section><h2>Sync policies</h2>${policyList(known.sync_policies, context)}</section>
${context.administers && changes(known, context)}`,
    }
  },
  live: async (context) => nodePart(await nodeOf(context), context),
  effects: { create: (typed) => policySentence(policyIn(typed)) },
  handlers: {
    edit: async (submission) => {
      const { rest, form } = submission
      const id = submission.params.name ?? ''
      const repositories = listOf(form, 'repositories')
      const before = await rest.get(api`/edge-nodes/${id}`, nodeShape)
      await demandExisting(
        submission,
        'repository',
        repositories.filter((key) => !before.repositories.includes(key)),
      )
      const name = filledValue(form, 'name')
      await rest.send('PATCH', api`/edge-nodes/${id}`, { name, repositories })
      return { redirect: adminPath`/nodes/${id}`, notice: `Saved the node ${name ?? id}.` }
    },
    create: async (submission) => {
      const [id, policy] = [submission.params.name ?? '', policyIn(submission.form)]
      await demandExisting(submission, 'repository', [policy.repository])
      await savePolicy(submission.rest, id, policy)
      return { redirect: adminPath`/nodes/${id}`, notice: `Saved the policy for ${policy.repository}.` }
    },
    drop: async ({ rest, params: { name = '' }, of }) => {
      const repository = await dropPolicy(rest, name, of)
      return { redirect: adminPath`/nodes/${name}`, notice: `Removed the policy for ${repository}.` }
    },
    sync: async ({ rest, params: { name = '' } }) => {
      await rest.send('POST', api`/edge-nodes/${name}/sync`)
      return { redirect: adminPath`/nodes/${name}`, notice: 'Asked the node to fetch what its policies name.' }
    },
    remove: async ({ rest, params: { name = '' }, form }) => {
      await rest.send('DELETE', api`/edge-nodes/${name}`)
      return { redirect: adminPath`/nodes`, notice: `Removed the node ${filledValue(form, 'name') ?? name}.` }
    },
  },
}

export const nodePages: readonly AdminPage[] = [list, one]

/** Names the nodes that are offline, behind, outdated or alarmed, whatever the filter of the list says. */
function summary({ items, next }: z.output<typeof nodeList>): Content {
  const joined = items.filter(({ status }) => status === 'online' || status === 'offline')
  const troubled = joined.filter((node) => troubleOf(node) !== '').toSorted(byTrouble)
  if (joined.length === 0) return undefined
  const all = joined.length === 1 ? 'The node is' : `All ${count(joined.length, 'node')} are`
  if (troubled.length === 0)
    return html`<p><span class="state online">${next === null ? all : 'The first 1,000 nodes are'} online and up to date.</span></p>`
  const lines = troubled.slice(0, NAMED).map((node) => html`<li>${linkTo(node)} ${troubleOf(node)}</li>`)
  return html`<ul class="notice troubles">${lines}${troubled.length > NAMED && html`<li>and ${troubled.length - NAMED} more</li>`}</ul>`
}

/** Empty for a node that needs no attention. */
function troubleOf({ status, lag, is_loading, alarm, cannot_enforce, sync_warning }: Node): string {
  if (status !== 'online' && status !== 'offline') return ''
  const states = [
    status === 'offline' && 'offline',
    lag && `${count(lag, 'change')} behind`,
    is_loading && 'still loading its records',
  ].filter(Boolean)
  const unenforced = cannot_enforce.length > 0 && `needs an upgrade to enforce ${cannot_enforce.join('; ')}`
  return [
    states.length > 0 && `is ${states.join(' and ')}`,
    unenforced,
    sync_warning && 'has too small a cache for its sync policies',
    alarm && `reports: ${alarm}`,
  ]
    .filter(Boolean)
    .join(', and ')
}

function byTrouble(a: Node, b: Node): number {
  const rank = (node: Node) => (troubleOf(node) === '' ? -1 : (node.lag ?? 0))
  return rank(b) - rank(a)
}

function nodeOf({ rest, params }: LiveContext): Promise<Node> {
  return rest.get(api`/edge-nodes/${params.name ?? ''}`, nodeShape)
}

function nodePart(known: Node, { nowMs }: LiveContext): LivePart {
  return {
    isChanging: known.status === 'pending' || known.status === 'online',
    content: [
      known.cannot_enforce.length > 0 &&
        html`<p class="problem">Until it is upgraded, this node cannot enforce ${known.cannot_enforce.join('; ')}.</p>`,
      known.alarm !== null && html`<p class="problem" role="alert">${known.alarm}</p>`,
      known.sync_warning !== null &&
        html`<p class="problem">${known.sync_warning}. Enlarge the cache, or narrow the policies.</p>`,
      known.is_loading === true &&
        html`<p class="notice" role="status">This node has not loaded all records yet, so it cannot serve without the primary.</p>`,
      properties(
        ['Status', state(known)],
        ['Behind', lagOf(known)],
        ['Last heard', heardOf(known, nowMs)],
        ['Site', placeOf(known)],
        ['Cache', cache(known)],
        ['Repositories', repositoriesOf(known)],
        ['Peers', known.peers ?? '—'],
        ['Version', known.version ?? '—'],
        ['URL', known.url ?? '—'],
        ['Created', ago(known.created_at, nowMs)],
      ),
      trafficSection(known),
    ],
  }
}

/** The exact time of a recent heartbeat is left out, because it would make an open page update constantly. */
function heardOf({ last_heartbeat: at }: Node, nowMs: number): Content {
  if (at === null) return 'never'
  return nowMs - Date.parse(at) < 60_000 ? 'just now' : ago(at, nowMs)
}

function linkTo({ id, name }: Node): Content {
  return html`<a href="${adminPath`/nodes/${id}`}">${name || id}</a>`
}

function state({ status, replaced_by: successor }: Node): Content {
  const text = status === 'key' ? 'join key' : status === 'pending' ? 'not joined yet' : status
  return html`<span class="state ${status}">${text}</span>${successor !== null && html` <small>replaced by <a href="${adminPath`/nodes/${successor}`}">a newer node</a></small>`}`
}

function placeOf({ site, region, is_hub }: Node): Content {
  const words = [site, region !== null && `region ${region}`, is_hub && 'hub'].filter((one) => typeof one === 'string')
  return words.join(', ') || '—'
}

function lagOf({ lag }: Node): Content {
  return lag === null ? '—' : lag === 0 ? 'up to date' : html`<span class="tag wait">${count(lag, 'change')}</span>`
}

function cache({ cache_used_bytes: used, cache_limit_bytes: limit }: Node): string {
  return used === null || limit === null ? '—' : `${bytes(used)} of ${bytes(limit)}`
}

function repositoriesOf({ repositories }: Node): string {
  return repositories.includes('*') ? 'all' : repositories.join(', ')
}

function changes({ name, repositories }: Node, { forms }: PageContext): Content {
  return html`<section><h2>Settings</h2><div class="actions">${forms.form('sync', { button: 'Sync now' })}</div>${[
    forms.form('edit', { button: 'Save', closed: 'Edit name and repositories' }, (fields) => [
      fields.text('name', 'Name', { value: name }),
      fields.choose('repositories', 'Allowed repositories', 'repository', {
        value: repositories.join(' '),
        required: true,
        several: true,
        hint: 'Keys or patterns, separated by spaces. * allows all',
      }),
      forms.wasRefused('edit') && anywayBox(fields),
    ]),
    forms.form('remove', {
      button: 'Remove node',
      hidden: { name },
      danger: 'Remove this node and revoke its certificate',
    }),
  ]}</section>`
}
