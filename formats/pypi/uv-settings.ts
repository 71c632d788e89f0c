/** What `cairn connect` gives uv besides its default index: where it publishes, and the indexes of other offices. */
import {
  type ClientFile,
  type ClientRepository,
  labelOf,
  type PublishDestination,
  type ValueSetting,
} from '../../protocol/format/package-client.js'

/** PyPI's clients send this name with a token. */
export const USER = '__token__'
export const UV_TOML: ClientFile = {
  syntax: 'toml',
  places: ['$UV_CONFIG_FILE', { os: 'win32', path: '$APPDATA/uv/uv.toml' }, '$XDG_CONFIG_HOME/uv/uv.toml'],
}

/** `uv publish` goes to the first repository, and `--index KEY` chooses another. The token stands in the URL, so it goes nowhere else. */
export function uvPublishSettings(
  destinations: readonly PublishDestination[],
  { authorized }: ClientRepository,
): ValueSetting[] {
  return destinations.flatMap(({ key, base, token }, i) => {
    const url = `${base}/legacy/`.replace('://', `://${USER}:${token}@`)
    return [
      ...(i === 0 ? [{ file: UV_TOML, key: 'publish-url', value: url }] : []),
      ...explicitIndex(key, { url: authorized(`${base}/simple/`, USER), 'publish-url': url }),
    ]
  })
}

/** uv accepts a lock file that names any of its indexes, and sends an index's credentials with downloads from the same server. */
export function uvTravelSettings({ key, otherSites, authorized }: ClientRepository): ValueSetting[] {
  return otherSites.flatMap((site) =>
    explicitIndex(labelOf(site), { url: authorized(`${site}/repository/${key}/simple/`, USER) }),
  )
}

/** uv searches such an index only for packages that name it. */
function explicitIndex(name: string, fields: Record<string, string>): ValueSetting[] {
  return Object.entries({ explicit: true, ...fields }).map(([field, value]) => ({
    file: UV_TOML,
    key: [`index name="${name}"`, field],
    value,
  }))
}
