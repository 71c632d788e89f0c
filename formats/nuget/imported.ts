/** Imports packages, and then their symbols. A yanked version is unlisted. */

import { type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { urlPath } from '../text/inventory.js'

const PACKAGE = /\.s?nupkg$/

export const imports: ImportSupport = {
  place: ({ path }) =>
    /\.(?:nuspec|nupkg\.sha512|json)$/.test(path) ? undefined : { stage: path.endsWith('.snupkg') ? 1 : 0 },
  yank: ({ package: id, version }, reason) =>
    sendText(reason === undefined ? 'POST' : 'DELETE', `/v2/package/${encodePath(`${id}/${version}`)}`),
  products: {
    generated: /^\.nuget\w*\/|^\.nuGet\w*\/|\.json$/,
    packages: PACKAGE,
    artifactory: {
      roots: ({ api, tree }) => [`api/nuget/v3/${tree}`, api, tree],
      derivedProperties: ['nuget'],
      upstreamField: 'v3FeedUrl',
    },
    nexus: { item: (path) => ({ path: path.replace(/^([^/]+)\/(\d[^/]*)(?<!nupkg)$/, '$&/$1.$2.nupkg') }) },
    gitea: {
      item: ({ name, version, file }) =>
        PACKAGE.test(file) ? { path: file, location: urlPath(`package/${name}/${version}/${file}`) } : undefined,
    },
  },
  folders: { clutter: /\.(?:nuspec|nupkg\.metadata)$/ },
}
