/** What a version needs, and who needs the package. */
import { dependentList, packagePlaceList } from '../../../protocol/rest/shapes/search.js'
import { type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { pager, row, table } from '../../table.js'
import { address } from '../address.js'
import type { PageContext } from '../page.js'
import type { OpenPackage } from './head.js'

/** The number of dependencies that are looked up. */
const MOST = 500

/** Links lead to the repository that has the package. */
export async function dependenciesTab({ rest, query, path }: PageContext, { version }: OpenPackage): Promise<Html> {
  const { repository, package: name, format, facts } = version
  const after = query.get('after')
  const names = [...new Set(facts.dependencies.map((one) => one.name))].slice(0, MOST)
  const [known, dependents] = await Promise.all([
    names.length === 0
      ? { items: [] }
      : rest.ask(api`/repositories/${repository}/places`, packagePlaceList, { packages: names }),
    rest.get(api`/search/dependents`, dependentList, {
      format,
      package: name,
      after: after ?? undefined,
      limit: '100',
    }),
  ])
  const placeOf = new Map(known.items.map((one) => [one.package, one.repository]))
  const needs = facts.dependencies.map((one) => {
    const place = placeOf.get(one.name) ?? undefined
    const shown = place === undefined ? one.name : html`<a href="${address.package(place, one.name)}">${one.name}</a>`
    return row(shown, one.range || 'any', one.kind, place ?? '—')
  })
  const users = dependents.items.map((one) =>
    row(
      html`<a href="${address.package(one.repository, one.package)}">${one.package}</a> ${one.version}`,
      one.range || 'any',
      one.repository,
    ),
  )
  const none =
    version.published_by === 'upstream'
      ? 'The index of the upstream names no dependencies.'
      : 'It needs no other packages.'
  const wanted = { tab: 'dependencies', version: query.get('version') ?? undefined }
  return html`<section><h2>Needs</h2>${table(['Package', 'Versions', 'Kind', 'Repository'], needs, none)}</section>
<section><h2>Needed by</h2>${table(['Package', 'Versions', 'Repository'], users, 'No package that you may see needs it.')}${pager(path, wanted, dependents, after)}</section>`
}
