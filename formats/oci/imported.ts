/** Imports images by their blobs and manifests. Archives of images are bare files. */
import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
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
}
