/** The advisories of one version, for everybody who may see it. Nodes answer this too, also for versions that are blocked. */
import { z } from 'zod'
import { refuseStale } from '../access/refusal.js'
import { subjectOf } from '../advisories/affects.js'
import { advisoryJson, findingJson } from '../advisories/json.js'
import type { KnownAdvisories } from '../advisories/known.js'
import { answeringFor } from '../catalogue/refused.js'
import { CatalogueView, ignoreRefusal, type ViewParts } from '../catalogue/view.js'
import { type ApiEndpoint, endpoint } from './endpoint.js'
import { noPackage } from './packages.js'
import { versionAdvisoryList } from './shapes/advisories.js'

export function versionAdvisoriesEndpoint(parts: ViewParts & { knownAdvisories?: KnownAdvisories }): ApiEndpoint {
  return endpoint({
    name: 'version_advisories.list',
    method: 'GET',
    path: '/api/v1/repositories/{key}/version/advisories',
    summary: 'Lists the advisories that affect a version, the most severe one first',
    access: { repository: 'see' },
    query: z.strictObject({ package: z.string().min(1).max(1024), version: z.string().max(512).default('') }),
    reply: versionAdvisoryList,
    handle: async ({ repository, principal, query }) => {
      const { gate, knownAdvisories: known } = parts
      const general = known?.advisor(repository)
      if (!known || !general) return { is_checked: false, items: [] }
      refuseStale(gate, repository)
      const view = CatalogueView.ofHeld(parts, repository, principal)
      const { grammar } = view.format ?? {}
      const name = grammar?.name?.(query.package) ?? query.package
      const usable = await view.version(name, query.version).catch(ignoreRefusal)
      const shown = usable ?? (await view.refusedVersion(name, query.version))
      if (!shown) throw noPackage(repository, `${name}@${query.version}`)
      const members = await answeringFor(view.repository, name)
      const having = await Promise.all(members.map((member) => member.recorded(name, shown.record.version)))
      const holder = members.find((_, i) => having[i]) ?? members[0]
      const advisor = (holder && known.advisor(holder.record)) ?? general
      const named = grammar?.release?.(name) ?? { package: name, version: shown.label }
      const subject = subjectOf(advisor.format, { ...named, meta: shown.record.meta })
      const items = advisor.findingsOn(named.package, subject).map((finding) => ({
        ...advisoryJson(finding.advisory),
        ...findingJson(finding, advisor.fixes(finding.advisory, subject)),
      }))
      return { is_checked: known.lists.coverage(repository.format) !== 'none', items }
    },
  })
}
