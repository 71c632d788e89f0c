/**
 * Imports archives. Indexes are made here. A source gives the field `version`
 * or the path `VENDOR/NAME/VERSION/FILE`, unless the archive tells its version.
 */

import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { itemOf } from '../../protocol/format/imported-folder.js'
import { upload } from './bare-file.js'
import { isCommit, parseArchivePath } from './path.js'

export const imports: ImportSupport = {
  place: ({ path }) => {
    const group = parseArchivePath(path)?.name
    return path.endsWith('.json') ? undefined : { ...(group && { group }) }
  },
  requests: (file) => {
    const found = file.field('version') === undefined ? parseArchivePath(file.item.path) : undefined
    return found && onlyRequest(upload(file, found.version, isCommit(found.stem) ? found.stem : ''))
  },
  products: {
    generated: /^\.composer\/|\.json$/,
    packages: /\.zip$/,
    artifactory: {
      derivedProperties: ['composer'],
      upstreamField: 'composerRegistryUrl',
      change:
        'Archives outside VENDOR/NAME/VERSION/ get other addresses, so run composer update --lock after the switch',
      items(_, properties) {
        const [version] = properties.get('composer.version') ?? []
        return [version ? { fields: { version } } : {}]
      },
    },
    gitea: {
      // The slash in the package's name is encoded in the address.
      item({ name, version, file }) {
        const parts = [name, version, file]
        return {
          path: parts.join('/'),
          location: `files/${parts.map(encodeURIComponent).join('/')}`,
          fields: { version },
        }
      },
    },
  },
  folders: {
    signs: [{ in: ['zip'], name: /^(?:[^/]+\/)?composer\.json$/, doubt: 2 }],
    fromArchive: (file, tree) => ({ item: tree.withOptions(itemOf(file)) }),
  },
}
