/** The snapshots of a repository, with the addresses that clients read them from. */
import { snapshotList, snapshotShape } from '../../../protocol/rest/shapes/snapshots.js'
import { filledValue } from '../../form.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { listing, pager, row, table } from '../../table.js'
import { address } from '../address.js'
import type { AdminPage, FormResult } from '../page.js'
import { repositoryOf } from './kinds.js'
import { brief } from './sections.js'

const ABOUT =
  'A snapshot keeps what this repository offers at one moment, with all files, until it is removed. Everybody who may read here may read it.'
const UPSTREAMS =
  'Of upstreams it knows only the names that had been requested. Listed files are fetched on their first use, and then kept.'

export const snapshotPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/snapshots',
    tab: 'snapshots',
    show: async ({ rest, params, query, path, forms, administers, nowMs }) => {
      const { key, repo_type } = await repositoryOf(rest, params)
      const after = query.get('after')
      const all = await rest.get(api`/repositories/${key}/snapshots`, snapshotList, { after: after ?? undefined })
      const rows = all.items.map((one) =>
        row(
          html`<a href="${address.repository(one.key)}">${one.key}</a>${brief(one.description)}`,
          `${one.created_at.slice(0, 19).replace('T', ' ')} UTC`,
          html`<code>${one.url}</code>`,
          administers &&
            forms.form('delete', {
              button: 'Remove for good',
              of: one.key,
              label: `Remove for good: ${one.key}`,
              danger: 'Remove',
            }),
        ),
      )
      const form = forms.form('create', { button: 'Take snapshot' }, (fields) => [
        fields.text('name', 'Name', {
          required: true,
          value: `${key}-${new Date(nowMs).toISOString().slice(0, 10)}`,
          hint: 'Part of its address, like the key of a repository',
        }),
        fields.text('description', 'Description'),
      ])
      return {
        title: `Snapshots of ${key}`,
        ...(administers && { create: { text: 'New snapshot', form } }),
        content: html`<p class="note">${ABOUT} ${repo_type !== 'local' && UPSTREAMS}</p>
${listing(table(['Snapshot', 'Taken', 'Address', ''], rows, 'There are no snapshots yet.'), pager(path, {}, all, after))}`,
      }
    },
    handlers: {
      create: async ({ rest, params: { repository = '' }, form }) => {
        const [name, description] = [filledValue(form, 'name'), filledValue(form, 'description')]
        const taken = await rest.send('POST', api`/repositories/${repository}/snapshots`, { name, description })
        return told(repository, `Took the snapshot ${name}. ${snapshotShape.parse(taken).warning ?? ''}`.trim())
      },
      delete: async ({ rest, params: { repository = '' }, of }) => {
        await rest.send('DELETE', api`/repositories/${of}`)
        return told(repository, `Removed the snapshot ${of}.`)
      },
    },
  },
]

function told(key: string, notice: string): FormResult {
  return { redirect: `${address.repository(key)}/snapshots`, notice }
}
