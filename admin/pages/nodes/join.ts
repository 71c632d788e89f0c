/** The page for adding a node: its options, the command to paste, and the node's state as soon as it appears. */
import { joinTokenShape, nodeList } from '../../../protocol/rest/shapes/nodes.js'
import { command } from '../../../protocol/runtime/shell-command.js'
import { copyable } from '../../copy.js'
import { filledValue, listOf } from '../../form.js'
import { type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { live, moment } from '../../table.js'
import { anywayBox, demandExisting } from '../existing-names.js'
import { type AdminPage, adminPath } from '../page.js'

export const joinPages: readonly AdminPage[] = [
  {
    path: '/admin/nodes/join',
    show: async ({ rest, forms, administers }) => {
      const { items } = await rest.get(api`/edge-nodes`, nodeList, { status: 'online', limit: '1000' })
      const known = (names: (string | null)[]) => [...new Set(names.filter((name) => name !== null))].slice(0, 5)
      const hint = (names: string[], otherwise: string) =>
        names.length > 0 ? `For example ${names.join(', ')}` : otherwise
      const sites = known(items.map(({ site }) => site))
      const regions = known(items.map(({ region }) => region))
      return {
        title: 'Join a node',
        content: html`<p>A node keeps packages close to those who use them, and serves them while the primary is away.</p>
${
  administers
    ? html`<section>${forms.form('create', { button: 'Create command' }, (fields) => [
        fields.text('name', 'Name', { hint: 'Such as office-berlin' }),
        fields.text('site', 'Site', {
          hint: `Nodes of one site fetch from each other first. ${hint(sites, 'Optional')}`,
        }),
        fields.radios('kind', 'Kind', [
          ['lasting', 'One lasting node'],
          ['ephemeral', 'Many short-lived nodes, for CI'],
        ]),
        fields.more('More: only some repositories, region', [
          fields.choose('repositories', 'Allowed repositories', 'repository', {
            value: '*',
            several: true,
            hint: 'Keys or patterns, separated by spaces. * allows all',
          }),
          fields.text('region', 'Region', {
            hint: `Only for fleets of hundreds of nodes. ${hint(regions, 'Optional')}`,
          }),
        ]),
        forms.wasRefused('create') && anywayBox(fields),
      ])}</section>`
    : html`<p class="empty">Only an administrator can join nodes.</p>`
}`,
      }
    },
    handlers: {
      create: async (submission) => {
        const { rest, form } = submission
        const isLasting = form.get('kind') !== 'ephemeral'
        const draft = { name: filledValue(form, 'name'), repositories: listOf(form, 'repositories') }
        await demandExisting(submission, 'repository', draft.repositories)
        const made = joinTokenShape.parse(
          await rest.send('POST', api`/edge-nodes`, { ...draft, ...(isLasting ? {} : { ephemeral: {} }) }),
        )
        const options = ['site', 'region'].flatMap((name) => {
          const value = filledValue(form, name)
          return value === undefined ? [] : [` --${name} ${command`${value}`}`]
        })
        const line = `cairn node --join ${made.join_token}${options.join('')} --host ::`
        const until = isLasting ? html`One node can join with it until` : html`Nodes can join with it until`
        return {
          title: 'Join a node',
          show: html`<h1>Join a node</h1>
<p>Run this command on the machine of the node. ${until} ${moment(made.expires_at)}. It is shown only once.</p>
${copyable(line, 'Command that joins the node', true)}
<p class="note">Without <code>--host</code>, only programs on the node's own machine reach it. From its second start on, the node needs no token.</p>
${isLasting && waiting(made.id)}
<p><a class="way" href="${adminPath`/nodes`}">I have copied it</a></p>`,
        }
      },
    },
    needsFreshLogin: ['create'],
  },
]

/** A placeholder that keeps reloading the facts from the node's own page until the node is online. */
function waiting(id: string): Html {
  const words = html`<p class="notice" role="status">Waiting for the node…</p>`
  return html`<section><h2>The node</h2>${live(adminPath`/nodes/${id}`, { content: words, isChanging: true })}
<p><a href="${adminPath`/nodes/${id}`}">Open its page</a></p></section>`
}
