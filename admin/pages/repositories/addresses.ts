/** What a repository is called besides its key, as a section of its settings. Only system administrators change it. */
import { linesOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { address } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'
import type { RepositoryJson } from './kinds.js'
import { closed } from './sections.js'

const LISTS = [
  {
    field: 'former_names',
    label: 'Former names',
    hint: 'One on each line, such as its name in Nexus or Artifactory. They work wherever the key does',
  },
  {
    field: 'hosts',
    label: 'Own hosts',
    hint: 'One on each line, such as npm.example or docker.example:8082. Clients find it at their root; * means every host',
  },
  {
    field: 'mirror_of',
    label: 'Mirror of',
    hint: 'Registries as image names begin, one on each line. containerd and k3s get their images from here',
  },
] as const

export const addressHandlers: NonNullable<AdminPage['handlers']> = {
  addresses: async ({ rest, params: { repository = '' }, form }) => {
    const lists = LISTS.filter(({ field }) => form.has(field)).map(({ field }) => [field, linesOf(form, field)])
    await rest.send('PATCH', api`/repositories/${repository}`, Object.fromEntries(lists))
    return { redirect: `${address.repository(repository)}/settings`, notice: `Saved the addresses of ${repository}.` }
  },
}

export function addressSection(known: RepositoryJson, { forms, administers }: PageContext): Content {
  const lists = LISTS.filter(({ field }) => field !== 'mirror_of' || known.format === 'oci')
  const rows = lists.flatMap(({ field, label }) =>
    known[field] ? [html`<p>${label}: <code>${known[field].join(', ')}</code></p>`] : [],
  )
  if (rows.length === 0 && !administers) return undefined
  const form = () =>
    forms.form('addresses', { button: 'Save' }, (fields) =>
      lists.map(({ field, label, hint }) =>
        fields.area(field, label, { value: known[field]?.join('\n'), rows: 2, hint }),
      ),
    )
  return html`<section id="addresses"><h2>Other addresses</h2>${rows.length > 0 ? rows : html`<p>Clients find it only by its key, ${known.key}.</p>`}
${administers && closed('Change the addresses', form(), forms.wasRefused('addresses'))}</section>`
}
