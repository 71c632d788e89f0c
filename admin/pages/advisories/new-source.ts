/** The form for a new source of advisories, with a tile for each archive that OSV publishes. */
import { advisoryRecipes } from '../../../protocol/registry/advisories/recipes.js'
import { type Html, html } from '../../html.js'
import type { PageContext } from '../page.js'
import { ADVISORY_SETTINGS } from './words.js'

export const NAME_HINT = 'Small letters, digits and hyphens'

const URL_HINT =
  'The all.zip of an ecosystem at OSV or a mirror, or one document. It is read every hour. Malware is blocked at once, in local repositories too: name your own packages in the policy first'

/** `taken`: the names of the sources that exist. */
export function newSourceForm({ forms, query, formats }: PageContext, taken: readonly string[]): Html {
  const recipes = advisoryRecipes(formats)
  const chosen = recipes.find(({ name }) => name === query.get('recipe'))
  const tiles = recipes.map(({ name, title }) => {
    const address = `${ADVISORY_SETTINGS}?${new URLSearchParams({ new: 'yes', recipe: name })}`
    return html`<li><a href="${address}"${name === chosen?.name && html` aria-current="true"`}><strong>${title}</strong><span>${taken.includes(name) ? 'Already a source' : 'Packages in repositories and inside images'}</span></a></li>`
  })
  const options = { button: 'Add source', ...(chosen && { query: { new: 'yes', recipe: chosen.name } }) }
  const form = forms.form('create', options, (fields) => [
    fields.text('name', 'Name', { required: true, hint: NAME_HINT, value: chosen?.name }),
    fields.text('url', 'URL', { required: true, hint: URL_HINT, value: chosen?.url }),
  ])
  return html`<p>Choose an archive that OSV publishes, or enter the address of another one.</p><ul class="choices">${tiles}</ul>${form}`
}
