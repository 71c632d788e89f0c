/** The section of a package's page that names the stage of its repository, and the releases that have the version. */
import { versionReleasesShape } from '../../../protocol/rest/resources/release.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { properties } from '../../table.js'
import type { PackageVersion } from '../packages/version.js'
import { adminPath, type PageContext } from '../page.js'

/** Nodes know nothing about releases. */
export async function releasesOfVersion({ rest, hasAccounts }: PageContext, version: PackageVersion): Promise<Content> {
  if (!hasAccounts) return undefined
  const path = api`/repositories/${version.repository}/version/releases`
  const { stage, releases = [] } =
    (await rest.find(path, versionReleasesShape, { package: version.package, version: version.id })) ?? {}
  if (!stage) return undefined
  const links = releases.map(
    ({ name, stages }, i) =>
      html`${i > 0 && ', '}<a href="${adminPath`/releases/${name}`}">${name}</a> <small>in ${stages.at(-1)}</small>`,
  )
  const board = `${adminPath`/stages`}?${new URLSearchParams({ package: version.package })}`
  return html`<section><h2>Releases</h2>${properties(['Stage', html`<a href="${board}">${stage}</a>`], ['Releases', links.length > 0 ? links : 'none'])}</section>`
}
