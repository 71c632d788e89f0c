/** The list of leases, with the forms that create, renew and end them. */
import { leaseResource, type ShownLease } from '../../../protocol/rest/resources/lease.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { moment } from '../../table.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { controlsOf } from '../resource-form.js'
import { handlerOf, listPage } from '../resource-pages.js'

const STATES: Record<string, string> = { active: 'online', ended: 'pending' }

const list = listPage(leaseResource, {
  purpose: 'With a lease, one node can publish certain packages while it is cut off.',
  cells: {
    ID: null,
    Repository: ({ repository }) => repository ?? 'removed',
    Node: ({ node, node_name }) => html`<a href="${adminPath`/nodes/${node}`}">${node_name ?? node}</a>`,
    Names: ({ names }) => html`<code>${names.join(' ')}</code>`,
    Status: ({ status }) => html`<span class="state ${STATES[status] ?? ''}">${status}</span>`,
    Until: ({ until }) => moment(until),
    '': (lease, context) => context.administers && lease.status !== 'closed' && actions(lease, context),
  },
  controls: leaseControls,
  effects: {
    create: (typed) => {
      const [node, names, repository, days] = ['node', 'names', 'repository', 'days'].map((name) =>
        filledValue(typed, name),
      )
      return `For ${days ?? 30} days, only ${node ?? 'this node'} may publish ${names ?? 'these packages'} in ${repository ?? 'the repository'}, even while it is cut off from the primary.`
    },
  },
  create: handlerOf(leaseResource, 'create', { notice: 'Gave {node} a lease in {repository}.' }),
  handlers: {
    renew: handlerOf(leaseResource, 'renew', { notice: 'Renewed the lease, counted from now.' }),
    end: handlerOf(leaseResource, 'end', {
      notice: 'Ended the lease. Its names stay reserved until the node has reported.',
    }),
    recover: handlerOf(leaseResource, 'recover', { notice: 'Asked the peers for what the node had published.' }),
    void: handlerOf(leaseResource, 'void', { notice: 'Discarded what was waiting at the node: {names}.' }),
  },
})

export const leasePages: readonly AdminPage[] = [list]

function leaseControls(builder: FieldBuilder): Content {
  const { node, repository, names, days, copies } = leaseResource.fields
  return [
    Object.values(controlsOf(builder, { node, repository })),
    // The plain form cannot suggest the packages of the chosen repository.
    builder.choose('names', names.label, 'package', {
      required: true,
      several: true,
      within: 'repository',
      hint: names.hint,
    }),
    controlsOf(builder, { days }).days,
    builder.more('More: copies', controlsOf(builder, { copies }).copies),
  ]
}

function actions({ id, names }: ShownLease, { forms }: PageContext): Content {
  const { renew, void: discard } = leaseResource.operations
  const open = ['renew', 'end', 'recover', 'void'].some((name) => forms.wasRefused(name, id))
  return html`<details${open && html` open`}><summary>Edit</summary>
${forms.form('renew', { button: 'Renew', of: id }, (builder) => controlsOf(builder, renew.fields, { days: 30 }).days)}
${forms.form('end', { button: 'End', of: id, label: `End lease on ${names.join(' ')}` })}
${forms.form('recover', { button: 'Recover from peers', of: id, label: `Recover from peers what a removed node published: ${names.join(' ')}` })}
${forms.form('void', { button: 'Discard', of: id }, (builder) => [Object.values(controlsOf(builder, discard.fields, { names: '*' })), builder.check('sure', 'I am sure', { required: true })])}</details>`
}
