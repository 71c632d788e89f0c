/**
 * Imports module zips from the layout of a proxy, byte for byte, since go.sum files name them. The other files follow from the zip. A
 * source names a zip as `MODULE/@v/VERSION.zip`, escaped as in the proxy protocol.
 */

import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { urlPath } from '../text/inventory.js'
import { pathOf } from './address.js'
import { escapeCase } from './escape.js'

export const imports: ImportSupport = {
  place({ path }) {
    const [group = '', file] = path.split('/@v/')
    if (file === undefined) return path.endsWith('/@latest') ? undefined : {}
    return file.endsWith('.zip') ? { group } : undefined
  },
  requests(file) {
    const { path } = file.item
    if (!path.includes('/@v/')) return undefined
    return onlyRequest({ ...sendWhole('PUT', `/${encodePath(path)}`, file), query: 'verbatim=true' })
  },
  products: {
    generated: /\/@v\/(?:list|[^/]+\.(?:mod|info))$|\/@latest$/,
    packages: /\/@v\/[^/]+\.zip$/,
    artifactory: { derivedProperties: ['go'] },
    gitea: {
      changes: ['Jobs that publish to go/upload must send the zip to go/MODULE/@v/VERSION.zip'],
      item: ({ name, version }) => ({
        path: `${escapeCase(name)}/@v/${escapeCase(version)}.zip`,
        location: urlPath(`${name}/@v/${version}.zip`),
      }),
    },
  },
  folders: {
    clutter: /\/@v\/(?:list|[^/]+\.(?:info|mod|ziphash|lock))$/,
    pathOfZip(names) {
      const [top = '', module, version] = /^([^@]+)@(v\d[^/]*)\//.exec(names[0] ?? '') ?? []
      if (module === undefined || version === undefined) return undefined
      return names.every((name) => name.startsWith(top)) ? pathOf(module, version, 'zip') : undefined
    },
  },
}
