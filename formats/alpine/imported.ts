/**
 * An imported package keeps its folder. Indexes are made and signed here, so they stay behind with their keys. A source names a package as
 * `FOLDER/ARCHITECTURE/FILE`.
 */

import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest, sendText } from '../../protocol/format/imported-file.js'
import { itemOf } from '../../protocol/format/imported-folder.js'
import { encodePath } from '../../protocol/http/path.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { isGzip } from '../archive/gzip-members.js'
import { platforms } from './imported-indexes.js'
import { isKeyFile } from './keys.js'
import { directoryOf, parseFileName } from './name.js'

const GENERATED = /(?:^|\/)APKINDEX\.[^/]+$|\.rsa\.pub$/

export const imports: ImportSupport = {
  place: ({ path }) =>
    GENERATED.test(path) || isKeyFile(path) ? undefined : { group: parseFileName(path)?.package ?? path },
  requests(file) {
    const directory = directoryOf(file.item.path)
    const isBare = directory === '' || file.field('folder') !== undefined || !file.name.endsWith('.apk')
    return isBare ? undefined : onlyRequest(sendWhole('PUT', `/${encodePath(directory)}`, file))
  },
  remove: ({ path }) => sendText('DELETE', `/${encodePath(path)}`),
  inventoryFolder: ({ path }) => encodePath(directoryOf(directoryOf(path).slice(0, -1))),
  products: {
    generated: GENERATED,
    packages: /\.apk$/,
    change: 'Cairn signs the indexes with its own key, which clients need in /etc/apk/keys before the switch',
    artifactory: { roots: ({ tree }) => [tree], derivedProperties: ['alpine'] },
    nexus: { names: ['apk'] },
    gitea: { platforms },
  },
  folders: {
    clutter: /(?:^|\/)APKINDEX\.tar\.gz$/,
    // Android's apps have the same ending, and are zip archives.
    endings: [],
    reader: (tree) => ({
      async file(file) {
        if (!file.name.endsWith('.apk') || file.size < 4) return undefined
        const start = await collect(tree.bytes(file).read({ start: 0, end: 4 }))
        return isGzip(start) ? { item: tree.withOptions(itemOf(file)) } : undefined
      },
    }),
  },
}
