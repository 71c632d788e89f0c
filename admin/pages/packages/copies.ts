/** Lists the machines that have a file. Nodes have to be asked, so the page of the file loads this part separately. */
import { copiesShape } from '../../../protocol/rest/shapes/copies.js'
import { type Html, html } from '../../html.js'
import { apiBelow } from '../../rest.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'
import { withinPackageOf } from './head.js'

export const copiesPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/copies/{path*}',
    show: async (context) => {
      const { rest, params } = context
      const [key, path] = [params.repository ?? '', params.path ?? '']
      const { primary, nodes, silent } = await rest.get(apiBelow`/repositories/${key}/copies/${path}`, copiesShape)
      const places = [...(primary ? ['the primary'] : []), ...nodes.map(nameOf)]
      const view = {
        title: `Copies of ${path.split('/').at(-1) ?? ''}`,
        trail: [
          { text: key, path: address.repository(key) },
          { text: path, path: address.files(key, path) },
        ],
        content: html`<div id="copies">${places.length === 0 ? html`<p>No machine that answered has it.</p>` : html`<ul>${places.map((place) => html`<li>${place}</li>`)}</ul>`}${silent > 0 && html`<p class="note">${count(silent, 'connected node')} did not answer.</p>`}</div>`,
      }
      return withinPackageOf(context, path, view)
    },
  },
]

/** Only for visitors with a session: names of nodes are not public, and a node's console, which has no sessions, cannot ask other nodes. */
export function copiesSection({ visitor }: PageContext, key: string, path: string): Html | undefined {
  if (!visitor.session) return undefined
  const link = address.copies(key, path)
  return html`<section><h2>Copies</h2><div hx-get="${link}" hx-trigger="load" hx-select="#copies" hx-swap="innerHTML"><a href="${link}">Which machines have this file</a></div></section>`
}

function nameOf({ name, site }: { name: string; site: string | null }): string {
  return site === null ? name : `${name} (${site})`
}
