/** Imports distributions with their attestations. Indexes and metadata files are made here. */

import { type ImportSupport, onlyRequest, sendText } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { urlPath } from '../text/inventory.js'
import { isObject } from '../text/json.js'
import { bareFiles, uploadForm } from './bare-file.js'
import { normalName } from './name.js'
import { parsePage } from './upstream-page.js'

export const imports: ImportSupport = {
  listingFolder: 'simple/',
  place({ path }) {
    if (/\.(?:metadata|provenance|html)$|(?:^|\/)simple(?:\/[^/.]*)?\/?$/.test(path)) return undefined
    return { group: normalName(path.replace(/^.*\//, '').replace(/-\d.*/s, '')) }
  },
  requests(file) {
    const { attestations } = file.item
    return attestations === undefined
      ? undefined
      : onlyRequest(uploadForm(file, { attestations: listIn(attestations) }))
  },
  yank({ package: name, version }, reason) {
    const path = `/pypi/${encodePath(`${name}/${version}`)}/yank`
    return reason === undefined ? sendText('DELETE', path) : sendText('PUT', path, reason.replace(/\s+/g, ' '))
  },
  remove: ({ path }) => sendText('DELETE', `/${encodePath(path)}`),
  products: {
    generated: /^\.pypi\/|^simple(?:\/|$)|\.metadata$/,
    packages: /\.(?:whl|egg|zip|tar\.\w+)$/,
    // This is the layout of Nexus. Artifactory marks yanked files with a property.
    index: {
      nameIn: /^packages\/([\w.-]+)\//,
      at: (name) => `simple/${normalName(name)}/`,
      async read(body, name, url) {
        const { links } = parsePage(normalName(name), body, url)
        return new Map(links.map(({ file, yanked }) => [file.toLowerCase(), { yanked }]))
      },
    },
    // Nexus and Artifactory are told the root of an index, and Cairn the address that pip is given.
    upstreamUrl: (url) => url.replace(/(?:\/simple)?\/?$/, '/simple/'),
    artifactory: {
      derivedProperties: ['pypi'],
      upstreamField: 'pyPIRegistryUrl',
      items(_, properties) {
        const [yanked = 'false'] = properties.get('pypi.yanked') ?? []
        return [yanked === 'false' ? {} : { yanked: yanked === 'true' ? '' : yanked }]
      },
    },
    gitea: {
      item: ({ name, version, file }) => ({ path: file, location: urlPath(`files/${name}/${version}/${file}`) }),
    },
  },
  folders: {
    clutter: /\.whl\.metadata$/,
    endings: [...bareFiles.endings, '.egg'],
    signs: [{ in: ['tar', 'zip'], name: /^[^/]+\/PKG-INFO$/ }],
  },
}

/** An upload has a list of attestations. An index serves them in bundles (PEP 740). */
function listIn(text: string): string {
  const document = jsonIn(text)
  const bundles = isObject(document) ? document.attestation_bundles : undefined
  if (!Array.isArray(bundles)) return text
  return JSON.stringify(bundles.filter(isObject).flatMap(({ attestations }) => attestations ?? []))
}
