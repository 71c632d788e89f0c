/**
 * Imports images by their blobs and manifests. Archives of images are bare files. A source has `IMAGE/blobs/sha256:HEX` for each layer and
 * configuration, and `IMAGE/manifests/sha256:HEX` with `tags` for each manifest, those in indexes and referrers included.
 */

import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { folders } from './imported-folder.js'
import { checkName, checkTag } from './name.js'

const CONTENT = /^(.+)\/(blobs|manifests)\/([a-z0-9]+:[0-9a-f]+)$/

export const imports: ImportSupport = {
  place({ path, mediaType = '' }) {
    const [, group, kind] = CONTENT.exec(path) ?? []
    if (group === undefined) return {}
    // Upkeep removes blobs that are older than a day and have no manifest yet.
    if (kind === 'blobs') return { group, isUndated: true }
    return { group, stage: /index|list/.test(mediaType) ? 2 : 1 }
  },
  requests(file) {
    const { path, mediaType } = file.item
    const [, name, kind, digest] = CONTENT.exec(path) ?? []
    if (name === undefined) return undefined
    const image = `/v2/${checkName(name)}`
    if (kind === 'blobs')
      return onlyRequest({ ...sendWhole('POST', `${image}/blobs/uploads/`, file), query: `digest=${digest}` })
    const headers = mediaType === undefined ? {} : { 'content-type': mediaType }
    return onlyRequest({ ...sendWhole('PUT', `${image}/manifests/${digest}`, file), headers })
  },
  checkTag,
  products: {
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
