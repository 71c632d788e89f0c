/** One step for a sensible start: malware blocked, advisories shown, and a minimum age with exceptions for the organisation's own names. */
import { advisoryRecipes } from '../../../protocol/registry/advisories/recipes.js'
import { guardList, protectionStartShape } from '../../../protocol/rest/shapes/protection.js'
import { filledValue, listOf } from '../../form.js'
import { html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import type { AdminPage, FormatName } from '../page.js'
import { inWords } from '../repositories/sections.js'

export const START_PATH = '/admin/protection/start'

export const startPages: readonly AdminPage[] = [
  {
    path: START_PATH,
    show: async ({ rest, forms, formats, administers }) => ({
      title: 'Start protection',
      content: html`<p>${await whatIsOn(rest)} This step keeps the settings that you have already made.</p>
<ul><li>Cairn follows the advisories of OSV for the formats of your repositories. It blocks malware and shows vulnerabilities.</li>
<li>New versions from other registries wait until they have reached a minimum age. Clients pick an older version meanwhile.</li>
<li>Versions for which an upstream gives no date do not wait, because an empty cache would otherwise refuse all of them.</li></ul>
${
  administers &&
  forms.form('start', { button: 'Start protection' }, (fields) => [
    fields.text('days', 'Minimum age in days', { type: 'number', value: '3', required: true }),
    fields.text('own', 'Your own names', { hint: 'Such as @acme/* or com.acme:*. They need not wait' }),
    fields.checks('distributions', 'Distributions in your images', distributionsOf(formats)),
    fields.check('only_report', 'Only report at first', {
      hint: 'The minimum age refuses nothing, and shows what it would have refused',
    }),
    fields.more(
      'Without the internet',
      fields.text('url', 'Mirror of the advisories', { hint: 'A URL below which npm/all.zip and the others lie' }),
    ),
  ])
}`,
    }),
    handlers: {
      start: async ({ rest, form }) => {
        const reply = await rest.send('POST', api`/protection/start`, {
          minimum_age_days: Number(filledValue(form, 'days')),
          own_names: listOf(form, 'own'),
          only_reports: form.has('only_report'),
          distributions: form.getAll('distributions'),
          advisories_url: filledValue(form, 'url'),
        })
        const lines = protectionStartShape.parse(reply).done.map((line) => html`<li>${line}</li>`)
        return {
          title: 'Protection is started',
          show: html`<ul>${lines}</ul><p><a class="way main" href="/admin/protection">See what is covered</a></p>`,
        }
      },
    },
  },
]

async function whatIsOn(rest: RestReader): Promise<string> {
  const { items } = await rest.get(api`/protection`, guardList)
  const on = items.filter(({ state }) => state === 'on').map(({ title }) => title)
  return on.length === 0 ? 'No guard is on.' : `These guards are on: ${inWords(on)}.`
}

function distributionsOf(formats: readonly FormatName[]): string[] {
  return advisoryRecipes(formats).flatMap(({ isDistribution, ecosystem }) => (isDistribution ? ecosystem : []))
}
