/** Credentials that automated systems depend on and that expire: tokens, secrets, certificates and join keys. */
import { expiringList } from '../../../protocol/rest/shapes/expiring.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, row, table } from '../../table.js'
import type { AdminPage } from '../page.js'

const STATES: Record<string, [look: string, word: string]> = {
  valid: ['online', 'valid'],
  due: ['pending', 'renew soon'],
  expired: ['offline', 'expired'],
}

export const expiringPages: readonly AdminPage[] = [
  {
    path: '/admin/expiring',
    link: { text: 'Expiring credentials', for: 'auditor' },
    show: async ({ rest }) => {
      const { items } = await rest.get(api`/expiring-credentials`, expiringList)
      const rows = items.map(({ credential, of, expires_at, state }) => {
        const [look, word] = STATES[state] ?? ['', state]
        return row(credential, of, moment(expires_at), html`<span class="state ${look}">${word}</span>`)
      })
      return {
        title: 'Credentials that expire',
        content: html`<p class="note">Automated systems depend on these credentials. When one expires, provisioning, log-ins or builds stop working. The tokens of people are not listed here, but on the page of each user.</p>
${table(['Credential', 'Belongs to', 'Expires', 'Status'], rows, 'No credentials will expire.')}`,
      }
    },
  },
]
