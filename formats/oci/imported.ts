/**
 * Imports images from another registry by pushing them as a client would: first the blobs, then the manifests, then the indexes.
 *
 * The source lists each layer and configuration as `IMAGE/blobs/sha256:HEX`. It lists each manifest as `IMAGE/manifests/sha256:HEX`, with
 * its tags in the item's `tags`; that includes the manifests in indexes, and referrers. Any other path, such as an archive of an image, is
 * imported as a bare file.
 */

import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { folders } from './imported-folder.js'
import { checkName, checkTag } from './name.js'

const BLOB_OR_MANIFEST = /^(.+)\/(blobs|manifests)\/([a-z0-9]+:[0-9a-f]+)$/
/** Lower stages of an image are pushed first. Blobs have the default stage, 0. */
const MANIFEST_STAGE = 1
const INDEX_STAGE = 2

export const imports: ImportSupport = {
  place({ path, mediaType = '' }) {
    const [, group, kind] = BLOB_OR_MANIFEST.exec(path) ?? []
    if (group === undefined) return {}
    // Upkeep removes blobs that are older than a day and have no manifest yet, so a blob is dated by the import, not by its source.
    if (kind === 'blobs') return { group, isUndated: true }
    return { group, stage: /index|list/.test(mediaType) ? INDEX_STAGE : MANIFEST_STAGE }
  },
  requests(file) {
    const { path, mediaType } = file.item
    const [, name, kind, digest] = BLOB_OR_MANIFEST.exec(path) ?? []
    if (name === undefined) return undefined
    const image = `/v2/${checkName(name)}`
    if (kind === 'blobs')
      return onlyRequest({ ...sendWhole('POST', `${image}/blobs/uploads/`, file), query: `digest=${digest}` })
    const headers = mediaType === undefined ? {} : { 'content-type': mediaType }
    return onlyRequest({ ...sendWhole('PUT', `${image}/manifests/${digest}`, file), headers })
  },
  checkTag,
  products: {
    // In a path pattern of another product's rights, the name of the image is taken to end at the first slash or star.
    grantPaths: { name: /^[^/*]*/ },
    artifactory: { names: ['helmoci'], derivedProperties: ['docker', 'oci'] },
    gitea: {
      type: 'container',
      changes: [
        'Gitea stores tags in lowercase and ignores their case. Here, an image that was pushed as 1.0-RC1 must be pulled as 1.0-rc1',
      ],
    },
  },
  folders,
}
