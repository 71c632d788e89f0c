/** The versions of a repository whose contents were not read whole, each with its reasons. */
import { unreadList } from '../../../protocol/rest/shapes/protection.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { row, table } from '../../table.js'
import { address } from '../address.js'
import type { AdminPage } from '../page.js'

const SHOWN = { versions: 200, gaps: 3 }

export const unreadPages: readonly AdminPage[] = [
  {
    path: '/admin/protection/unread/{key}',
    show: async ({ rest, params: { key = '' } }) => {
      const query = { repository: key, limit: String(SHOWN.versions) }
      const { items, has_more } = await rest.get(api`/protection/unread`, unreadList, query)
      const rows = items.map(({ package: name, version, gaps }) => {
        const reasons = gaps.slice(0, SHOWN.gaps).map(({ reason }) => html`<div>${reason}</div>`)
        const more = gaps.length > SHOWN.gaps && html`<small>and ${gaps.length - SHOWN.gaps} more</small>`
        return row(html`<a href="${address.package(key, name, version)}">${name}</a> <small>${version}</small>`, [
          reasons,
          more,
        ])
      })
      return {
        title: `Not read whole in ${key}`,
        content: html`<p class="note">Cairn calls none of these versions clean.${has_more && ` The first ${SHOWN.versions} are shown.`}</p>
${table(['Version', 'Why'], rows, 'No version waits or has gaps.')}`,
      }
    },
  },
]
