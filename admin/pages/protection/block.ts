/** The page behind the button Block of the inbox: it names the images and packages that have some malware inside, and blocks the chosen ones. */
import { inboxList } from '../../../protocol/rest/shapes/protection.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { count } from '../../units.js'
import type { AdminPage } from '../page.js'

export const BLOCK_PATH = '/admin/protection/block'

export const blockPages: readonly AdminPage[] = [
  {
    path: BLOCK_PATH,
    show: async ({ rest, query, forms, administers }) => {
      const advisory = query.get('advisory') ?? ''
      const { items } = await rest.get(api`/protection/inbox`, inboxList)
      const { served = [] } = items.find((item) => item.advisory === advisory) ?? {}
      const title = 'Block malware'
      if (!administers)
        return { title, content: html`<p class="empty">Only a system administrator can block versions.</p>` }
      if (served.length === 0)
        return { title, content: html`<p class="empty">The inbox has nothing left to block for this advisory.</p>` }
      const sent = forms.typed('block')?.getAll('of')
      const boxes = served.map(({ format, package: name, version, label, repository }) => {
        const value = `${format} ${name}@${version}`
        return html`<label class="check"><input type="checkbox" name="of" value="${value}"${(sent?.includes(value) ?? true) && html` checked`}> <span>${label} <small>in ${repository}</small></span></label>`
      })
      const form = forms.form('block', { button: 'Block everywhere', query: { advisory } }, (fields) => [
        html`<fieldset class="list"><legend>These have ${advisory} inside, and clients still get them</legend>${boxes}</fieldset>`,
        fields.text('reason', 'Reason that clients are told', {
          required: true,
          value: `Contains the malware ${advisory}`,
        }),
        html`<p class="note">Each block becomes a rule of the registry, which applies in every repository of its format. Nothing is removed.</p>`,
      ])
      return { title, content: html`<div class="stopping">${form}</div>` }
    },
    handlers: {
      block: async ({ rest, form, chosen }) => {
        await chosen((one) => {
          const [format, ...words] = one.split(' ')
          return rest.send('POST', api`/who-uses/block`, {
            q: words.join(' '),
            format,
            reason: form.get('reason') ?? '',
          })
        })
        const blocked = count(new Set(form.getAll('of')).size, 'version')
        return { redirect: '/admin/protection', notice: `Blocked ${blocked} everywhere.` }
      },
    },
  },
]
