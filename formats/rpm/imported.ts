/** An imported package keeps its path if clients can request that. Of the indexes, only those that people write come along. */

import { type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportedFile, type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { itemOf } from '../../protocol/format/imported-folder.js'
import { encodePath } from '../../protocol/http/path.js'
import { easiestForm, unpackList } from '../../protocol/registry/kinds/unpack-list.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { urlPath } from '../text/inventory.js'
import { checkPackagePath, INDEXES } from './name.js'

const WRITTEN = /(?:^|\/)repodata\/(?:[0-9a-f]+-)?(comps\.xml|modules\.yaml|updateinfo\.xml)(\.(?:gz|xz|zst|bz2))?$/

export const imports: ImportSupport = {
  place({ path }) {
    if (WRITTEN.test(path)) return { group: INDEXES }
    return /(?:^|\/)repodata\//.test(path) ? undefined : {}
  },
  requests(file) {
    const { path } = file.item
    const [, name, packed] = WRITTEN.exec(path) ?? []
    if (name !== undefined) return onlyRequest(sendWritten(file, name, packed !== undefined))
    try {
      checkPackagePath(path)
    } catch {
      return undefined
    }
    return onlyRequest(sendWhole('PUT', `/${encodePath(path)}`, file))
  },
  products: {
    generated: /(?:^|\/)(?:repodata|_tmp_\d+)\/(?!comps\.xml$)/,
    packages: /\.rpm$|^repodata\/comps\.xml$/,
    artifactory: { roots: ({ tree }) => [tree], derivedProperties: ['rpm'] },
    gitea: {
      changes: [
        'Cairn has no rpm.repo, so new machines need a copy of that file',
        'Groups of packages become one repository with one index, so clients must leave the group out of their URL',
        "If Gitea has signed packages, save its repository.key for your clients: that address gives Cairn's key after the switch",
      ],
      places: {
        option: 'groups',
        usual: ['', 'el8', 'el9', 'el10'],
        folder: (name) => name && `${urlPath(name)}/`,
        index: 'repodata/repomd.xml',
        conflict: 'Another group has this version with other bytes; import this group by its own URL',
      },
    },
  },
  folders: {
    reader: () => ({
      file: (file) => (/(?:^|\/)repodata\/[^/]+$/.test(file.path) ? { item: itemOf(file) } : undefined),
    }),
  },
}

function sendWritten(file: ImportedFile, name: string, isPacked: boolean): ClientRequest {
  const path = `/${INDEXES}/${name}`
  if (!easiestForm([file.item])) throw new RegistryError('invalid', `Unpack it, and upload it as ${INDEXES}/${name}`)
  return isPacked ? { method: 'PUT', path, body: unpacked(file) } : sendWhole('PUT', path, file)
}

/** The route limits the size. */
async function* unpacked({ name, bytes }: ImportedFile): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* unpackList(name, bytes)
  } catch (cause) {
    throw cause instanceof RegistryError ? cause : new RegistryError('invalid', `${name} cannot be unpacked`, { cause })
  }
}
