/** The facts that plugins add to a version's page. They are data, and are shown as text under the name of their plugin. */
import { pluginFactList } from '../../../protocol/rest/shapes/plugins.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { properties } from '../../table.js'
import type { PageContext } from '../page.js'
import type { PackageVersion } from './version.js'

/** Nodes run no plugins, and have no such endpoint. */
export async function pluginFacts({ rest, hasAccounts }: PageContext, version: PackageVersion): Promise<Content> {
  if (!hasAccounts) return undefined
  const query = { package: version.package, version: version.id }
  const { items } = await rest
    .get(api`/repositories/${version.repository}/version/plugin-facts`, pluginFactList, query)
    .catch((error: unknown) => {
      if (error instanceof RegistryError) return { items: [] }
      throw error
    })
  return [...new Set(items.map(({ plugin }) => plugin))].map((name) => {
    const facts = items
      .filter(({ plugin }) => plugin === name)
      .map(({ label, value, url }): [string, Content] => [
        label,
        url === null ? value : html`<a href="${url}" rel="noopener noreferrer nofollow">${value}</a>`,
      ])
    return html`<section><h2>From ${name}</h2>${properties(...facts)}</section>`
  })
}
