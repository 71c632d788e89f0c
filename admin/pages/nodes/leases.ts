/**
 * Leases: the exclusive right of one node to publish packages with certain names, even while it is cut off from the primary.
 */
import type { z } from 'zod'
import { leaseList, type leaseShape } from '../../../protocol/api/shapes/leases.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue, listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'

type Lease = z.output<typeof leaseShape>
const STATES: Record<string, string> = { active: 'online', ended: 'pending' }

const list: AdminPage = {
  path: '/admin/leases',
  link: { text: 'Leases', for: 'auditor' },
  show: async (context) => {
    const { rest, query, path, forms, administers } = context
    const after = query.get('after')
    const leases = await rest.get(api`/leases`, leaseList, { after: after ?? undefined })
    const rows = leases.items.map((one) =>
      row(
        html`<code>${one.names.join(' ')}</code>`,
        one.repository ?? 'deleted',
        html`<a href="${adminPath`/nodes/${one.node}`}">${one.node_name ?? one.node}</a>`,
        html`<span class="state ${STATES[one.status] ?? ''}">${one.status}</span>`,
        moment(one.until),
        administers && one.status !== 'closed' && actions(one, context),
      ),
    )
    const empty = 'There are no leases. With a lease, one node can publish certain packages while it is cut off.'
    return {
      title: 'Leases',
      ...(administers && {
        create: { text: 'New lease', form: forms.form('create', { button: 'Create lease' }, leaseFields) },
      }),
      content: [
        table(['Package names', 'Repository', 'Node', 'Status', 'Expires', ''], rows, empty),
        pager(path, {}, leases, after),
      ],
    }
  },
  effects: {
    create: (typed) => {
      const [node, names, repository, days] = ['node', 'names', 'repository', 'days'].map((name) =>
        filledValue(typed, name),
      )
      return `For ${days ?? 30} days, only ${node ?? 'this node'} may publish ${names ?? 'these packages'} in ${repository ?? 'the repository'}, even while it is cut off from the primary.`
    },
  },
  handlers: {
    create: async ({ rest, form }) => {
      const [repository, node] = [filledValue(form, 'repository') ?? '', filledValue(form, 'node') ?? '']
      await rest.send('POST', api`/leases`, {
        repository,
        node,
        names: listOf(form, 'names'),
        days: daysOf(form),
        copies: Number(filledValue(form, 'copies') ?? 0),
      })
      return { redirect: adminPath`/leases`, notice: `Gave ${node} a lease in ${repository}.` }
    },
    renew: async ({ rest, form, of }) => {
      await rest.send('POST', api`/leases/${of}/renew`, { days: daysOf(form) })
      return { redirect: adminPath`/leases`, notice: `Renewed the lease for ${count(daysOf(form), 'day')}.` }
    },
    end: async ({ rest, of }) => {
      await rest.send('POST', api`/leases/${of}/end`)
      return {
        redirect: adminPath`/leases`,
        notice: 'Ended the lease. Its names stay reserved until the node has reported.',
      }
    },
    recover: async ({ rest, of }) => {
      await rest.send('POST', api`/leases/${of}/recover`)
      return { redirect: adminPath`/leases`, notice: 'Asked the peers for what the node had published.' }
    },
    void: async ({ rest, form, of }) => {
      const body = { names: filledValue(form, 'names') ?? '*', reason: form.get('reason') ?? '' }
      await rest.send('POST', api`/leases/${of}/void`, body)
      return { redirect: adminPath`/leases`, notice: `Discarded what was waiting at the node: ${body.names}.` }
    },
  },
}

export const leasePages: readonly AdminPage[] = [list]

function leaseFields(fields: FieldBuilder): Content {
  return [
    fields.choose('node', 'Node', 'node', { required: true }),
    fields.choose('repository', 'Repository', 'repository', { required: true }),
    fields.choose('names', 'Package names', 'package', {
      required: true,
      several: true,
      within: 'repository',
      hint: 'Patterns such as @acme/*, separated by spaces; * matches all',
    }),
    fields.text('days', 'Days', { type: 'number', value: '30' }),
    fields.more(
      'More: copies',
      fields.text('copies', 'Copies', {
        type: 'number',
        value: '0',
        hint: 'Peers that must store a package before its upload is confirmed',
      }),
    ),
  ]
}

function daysOf(form: URLSearchParams): number {
  const typed = filledValue(form, 'days') ?? '30'
  if (!/^\d{1,4}$/.test(typed)) throw new RegistryError('invalid', 'Days must be a whole number')
  return Number(typed)
}

function actions({ id, names }: Lease, { forms }: PageContext): Content {
  const open = ['renew', 'end', 'recover', 'void'].some((name) => forms.wasRefused(name, id))
  return html`<details${open && html` open`}><summary>Edit</summary>
${forms.form('renew', { button: 'Renew', of: id }, (fields) => fields.text('days', 'Days', { type: 'number', value: '30' }))}
${forms.form('end', { button: 'End', of: id, label: `End lease on ${names.join(' ')}` })}
${forms.form('recover', { button: 'Recover from peers', of: id, label: `Recover from peers what a removed node published: ${names.join(' ')}` })}
${forms.form('void', { button: 'Discard', of: id }, (fields) => [fields.text('names', 'Packages still waiting at the node', { value: '*', hint: '* discards all of them and closes the lease' }), fields.text('reason', 'Reason', { required: true }), fields.check('sure', 'I am sure', { required: true })])}</details>`
}
