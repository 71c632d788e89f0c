/** Any file can become an object. An imported one must have the id that its path names. */

import { type BareFile, type BareFileSupport, type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { folderFrom, objectAt, objectPath, ownPath, type PlacedObject } from './paths.js'

export const bareFiles: BareFileSupport = {
  endings: [],
  fields: [{ name: 'folder', label: 'Folder', hint: "What follows the repository's address in lfs.url, if anything" }],
  requests: (file) =>
    sendAs({ folder: folderFrom(file.field('folder')), oid: file.sha256, size: file.bytes.size }, file),
}

export const imports: ImportSupport = {
  place: ({ path }) => ({ group: path }),
  requests(file) {
    const object = objectAt(`${ownPath(`/${file.item.path}`).slice(1)}-${file.bytes.size}`)
    if (!object) throw new RegistryError('invalid', 'Its path is not that of an object of Git LFS')
    return sendAs(object, file)
  },
}

function sendAs(object: PlacedObject, file: BareFile): AsyncIterable<ClientRequest> {
  const path = objectPath(object)
  return onlyRequest({ ...sendWhole('PUT', `/${encodePath(path)}`, file), publishes: { package: path, version: '' } })
}
