/** Objects of Git LFS lie at `lfs/objects/AB/CD/ABCDREST` in a clone, and at `AB/CD/REST` below Gitea's `lfs` and GitLab's `lfs-objects`. */
import { type FolderSupport, itemOf } from '../../protocol/format/imported-folder.js'
import { folderFrom, unsizedPath } from './paths.js'

const STORED = /(?:^|\/)lfs(?:[/-]objects)?\/([0-9a-f]{2})\/([0-9a-f]{2})\/(?:\1\2)?([0-9a-f]{60})$/

export const folders: FolderSupport = {
  reader: ({ top, options }) => ({
    file(file) {
      const oid = STORED.exec(`${top}/${file.path}`)?.slice(1).join('')
      if (oid === undefined) return undefined
      return {
        item: { ...itemOf(file), path: folderFrom(options.folder) + unsizedPath(oid), digests: { sha256: oid } },
      }
    },
  }),
}
