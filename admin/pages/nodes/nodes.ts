/** The page of one node: its status, its history, the repositories that it may hold and its sync policies. */
import { nodeShape } from '../../../protocol/rest/shapes/nodes.js'
import { periodLinks } from '../../charts/periods.js'
import { filledValue, listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, type LivePart, live, properties } from '../../table.js'
import { anywayBox, demandExisting } from '../existing-names.js'
import { type AdminPage, adminPath, type LiveContext, type PageContext } from '../page.js'
import { historyCharts, historyOf, historyPanels, PERIODS, periodWords } from './history.js'
import {
  addressOf,
  cacheOf,
  heardOf,
  type ListedNode,
  lagOf,
  nodeListPage,
  placeOf,
  repositoriesOf,
  stateOf,
} from './node-list.js'
import { outageSection } from './outages.js'
import { dropPolicy, policyForm, policyIn, policyList, policySentence, savePolicy } from './sync-policies.js'
import { trafficSection } from './traffic.js'

const one: AdminPage = {
  path: '/admin/nodes/{name}',
  show: async (context) => {
    const known = await nodeOf(context)
    return {
      title: `Node ${known.name || known.id}`,
      ...(context.administers && { create: { text: 'New sync policy', form: policyForm(context) } }),
      content: html`<div class="node-facts">${live(context.path, nodePart(known, context))}</div>
${known.last_heartbeat !== null && (await past(known, context))}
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

export const nodePages: readonly AdminPage[] = [nodeListPage, one]

function nodeOf({ rest, params }: LiveContext): Promise<ListedNode> {
  return rest.get(api`/edge-nodes/${params.name ?? ''}`, nodeShape)
}

function nodePart(known: ListedNode, { nowMs }: LiveContext): LivePart {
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
        ['Status', stateOf(known)],
        ['Behind', lagOf(known)],
        ['Last heard', heardOf(known, nowMs)],
        ['Site', placeOf(known)],
        ['Cache', cacheOf(known)],
        ['Repositories', repositoriesOf(known)],
        ['Peers', known.peers ?? '—'],
        ['Version', known.version ?? '—'],
        ['Address', addressOf(known)],
        ['Created', ago(known.created_at, nowMs)],
      ),
    ],
  }
}

async function past(known: ListedNode, context: PageContext): Promise<Content> {
  const history = await historyOf(context, { node: known.id })
  const { slowness, period, uncounted_nodes: uncounted } = history
  const links = periodLinks(PERIODS, period, context)
  const outages = outageSection(history, 'name', context.nowMs)
  if (uncounted > 0) return [trafficSection(known), links, outages]
  const slow =
    slowness !== null && html`<p class="notice"><strong>Slow ${periodWords(history.period)}.</strong> ${slowness}</p>`
  return [slow, links, historyPanels(history), historyCharts(history, true), outages]
}

function changes({ name, repositories }: ListedNode, { forms }: PageContext): Content {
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
