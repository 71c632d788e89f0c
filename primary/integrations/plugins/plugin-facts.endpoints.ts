/** The facts that plugins add to the page of a version, for everybody who may see that version. */
import { z } from 'zod'
import { refuseStale } from '../../../protocol/registry/access/refusal.js'
import { answeringFor } from '../../../protocol/registry/catalogue/refused.js'
import { CatalogueView, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { noPackage } from '../../../protocol/rest/api/packages.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { pluginFactList } from '../../../protocol/rest/shapes/plugins.js'
import type { OpenPlugins } from './open.js'

const NONE = { items: [], is_complete: true }

export function pluginFactsEndpoint(parts: ViewParts & { plugins: OpenPlugins }) {
  const { plugins, gate } = parts
  return endpoint({
    name: 'plugin_facts.list',
    method: 'GET',
    path: `${API}/repositories/{key}/version/plugin-facts`,
    summary: 'Lists the facts that plugins add to a version',
    access: { repository: 'see' },
    query: z.strictObject({ package: z.string().min(1).max(1024), version: z.string().max(512).default('') }),
    reply: pluginFactList,
    handle: async ({ repository, principal, query }) => {
      if (!plugins.runtime.addsFacts) return NONE
      refuseStale(gate, repository)
      const view = CatalogueView.ofStored(parts, repository, principal)
      const name = view.format?.grammar?.name?.(query.package) ?? query.package
      const shown = await view.version(name, query.version)
      if (!shown) throw noPackage(repository, `${name}@${query.version}`)
      const { version, files } = shown.record
      // Facts may be made from any file of the version.
      if (!files.every(({ path }) => view.maySeeMetadata(path))) return NONE
      for (const member of await answeringFor(view, name)) {
        const stored = await member.recorded(name, version)
        if (!stored) continue
        const stamp = `${stored.first}.${stored.files.length}`
        const answers = await plugins.runtime.factsOf({ repository: member.key, package: name, version, stamp })
        return {
          items: answers.flatMap(({ plugin, facts = [] }) => facts.map((fact) => ({ plugin, ...fact }))),
          is_complete: answers.every(({ facts }) => facts),
        }
      }
      return NONE
    },
  })
}
