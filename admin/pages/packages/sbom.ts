/** Links to the SBOMs of versions, repositories and releases, and the pages that send one. Only the primary makes them. */
import { sbomList } from '../../../protocol/rest/shapes/sbom.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf, type RestQuery } from '../../rest.js'
import { properties } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { ignoreRefusal } from './refusal.js'
import type { PackageVersion } from './version.js'

const STANDARDS = { cyclonedx: 'CycloneDX', spdx: 'SPDX' }
const ORIGINS = { attached: 'Attached', attestation: 'In attestations' }
const MOST_SHOWN = 20

export const sbomPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/sbom',
    isOpen: true,
    show: async ({ rest, params: { repository = '' }, query }) => {
      const { id, ...asked } = Object.fromEntries(query)
      const ofVersion = id
        ? api`/repositories/${repository}/version/sboms/${id}`
        : api`/repositories/${repository}/version/sbom`
      return { download: await rest.raw(asked.package ? ofVersion : api`/repositories/${repository}/sbom`, asked) }
    },
  },
  {
    path: '/admin/releases/{name}/sbom',
    show: async ({ rest, params: { name = '' }, query }) => ({
      download: await rest.raw(api`/releases/${name}/sbom`, Object.fromEntries(query)),
    }),
  },
]

export function repositorySboms({ hasAccounts }: PageContext, key: string): Content {
  return hasAccounts && html`<p class="note">SBOM: ${generated(address.repository(key), {})}</p>`
}

export function releaseSboms(name: string): Html {
  return generated(adminPath`/releases/${name}`, {})
}

export async function versionSboms({ rest, hasAccounts }: PageContext, version: PackageVersion): Promise<Content> {
  if (!hasAccounts) return undefined
  const { repository: key, parts } = version
  const page = address.repository(key)
  const asked = { package: version.package, version: version.id }
  const found = await rest.get(api`/repositories/${key}/version/sboms`, sbomList, asked).catch(ignoreRefusal)
  if (!found) return undefined
  const ofPlatforms = parts.flatMap(({ id, platforms: [platform] }): [string, Content][] =>
    platform === undefined ? [] : [[platform, generated(page, { ...asked, version: id })]],
  )
  const uploaded = Object.entries(ORIGINS).flatMap(([origin, label]): [string, Content][] => {
    const sboms = found.items.filter((sbom) => sbom.origin === origin).slice(-MOST_SHOWN)
    const links = sboms.map(({ id, format, subject, bytes: size }) => {
      const platform = parts.find((part) => part.id === subject)?.platforms[0]
      return html`<div>${link(page, { ...asked, id: id ?? '' }, STANDARDS[format])} <small>${platform && `${platform}, `}${bytes(size ?? 0)}</small></div>`
    })
    return links.length === 0 ? [] : [[label, links]]
  })
  const own = properties(['Made by Cairn', generated(page, asked)], ...ofPlatforms.slice(0, MOST_SHOWN), ...uploaded)
  return html`<section><h2>SBOMs</h2>${own}</section>`
}

/** `page`: the address of the repository or the release. */
function generated(page: string, asked: RestQuery): Html {
  const links = Object.entries(STANDARDS).map(([format, text]) => link(page, { ...asked, format }, text))
  return html`${links[0]}, ${links[1]}`
}

function link(page: string, query: RestQuery, text: string): Html {
  return html`<a href="${page}/sbom?${queryOf(query)}" rel="nofollow" download>${text}</a>`
}
