/** The releases of a forge such as GitHub, Gitea or Forgejo: their files, archives of tags, and the part of the API that lists them. */
import { isObject } from '../../text/json.js'
import { editedJson } from './edited-json.js'
import type { IndexFilter, SitePreset } from './preset.js'

const API = /^(?:api\/v[13]\/)?repos\/[^/]+\/[^/]+\//.source
const ASSET = new RegExp(`${API}releases/assets/\\d+$`)
const RELEASES = new RegExp(`${API}releases$`)
const WEB = /^[^/]+\/[^/]+\//.source

/** Other presets fetch from forges, too. */
export const RELEASE_KINDS: NonNullable<SitePreset['kinds']> = [
  [new RegExp(`${WEB}releases/latest/download/`), 'moving'],
  [new RegExp(`${WEB}releases/download/`), 'fixed'],
  // A name that is no tag, commit or version is taken for a branch.
  [new RegExp(`${WEB}archive/(?:refs/tags/|[0-9a-f]{40}\\.|v?\\d+\\.\\d)`), 'generated'],
  [new RegExp(`${WEB}archive/[^/]+\\.(?:zip|tar\\.gz)$|${WEB}archive/refs/heads/`), 'moving'],
]

export const forge: SitePreset = {
  kinds: [
    [ASSET, 'fixed'],
    [new RegExp(`${API}(?:releases|tags|attestations)(?:/|$)`), 'index'],
    ...RELEASE_KINDS,
    [new RegExp(`${WEB}releases(?:/|$)`), 'page'],
  ],
  parameters: ['page', 'per_page', 'limit', 'predicate_type'],
  companions: [],
  filter: (path) => (RELEASES.test(path) ? filterReleases : undefined),
  // GitHub has its API at a host of its own. The others have it below the same address.
  addresses: ({ protocol, host, hostname, pathname }) => [
    ...(/^[\d.]+$|^\[/.test(hostname) ? [] : [new URL(`${protocol}//api.${host}/repos${pathname}`)]),
    ...(pathname === '/' ? [] : ['v1', 'v3'].map((api) => new URL(`${protocol}//${host}/api/${api}/repos${pathname}`))),
  ],
  offers: new RegExp(
    `${API}(?:releases|tags|attestations)(?:/|$)|^(?!repos/|api/)[^/]+/[^/]+/(?:releases(?:/|$)|archive/)`,
  ),
  accept: (path) => (ASSET.test(path) ? 'application/octet-stream' : undefined),
  originalIn: (description) => /"browser_download_url": ?"([^"\\]{1,2000})"/.exec(description)?.[1],
}

/** The files of a release lie at another host than its entry, so its address names them. */
const filterReleases: IndexFilter = (text, isAllowed) =>
  editedJson(text, (releases) => {
    if (!Array.isArray(releases)) return undefined
    return releases.filter((release) => {
      if (!isObject(release) || typeof release.html_url !== 'string') return true
      const folder = `${release.html_url.replace('/releases/tag/', '/releases/download/')}/`
      return isAllowed([folder], typeof release.published_at === 'string' ? release.published_at : undefined)
    })
  })
