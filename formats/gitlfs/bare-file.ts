/** Any file can become an object. */

import { type BareFile, type BareFileSupport, type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import { onlyRequest } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { folderFrom, objectPath, type PlacedObject } from './paths.js'

export const bareFiles: BareFileSupport = {
  endings: [],
  fields: [{ name: 'folder', label: 'Folder', hint: "What follows the repository's address in lfs.url, if anything" }],
  requests: (file) =>
    sendAs({ folder: folderFrom(file.field('folder')), oid: file.sha256, size: file.bytes.size }, file),
}

export function sendAs(object: PlacedObject, file: BareFile): AsyncIterable<ClientRequest> {
  const path = objectPath(object)
  return onlyRequest({ ...sendWhole('PUT', `/${encodePath(path)}`, file), publishes: { package: path, version: '' } })
}
