/** Objects of Git LFS lie at `lfs/objects/AB/CD/ABCDREST` in a clone, and at `AB/CD/REST` below Gitea's `lfs` and GitLab's `lfs-objects`. */
import { folderFrom, unsizedPath } from './paths.js'

const STORED = /(?:^|\/)lfs(?:[/-]objects)?\/([0-9a-f]{2})\/([0-9a-f]{2})\/(?:\1\2)?([0-9a-f]{60})$/

/** The path of the item for a stored file; undefined: it is no object. `folder`: where it goes in the repository. */
export function lfsItemPath(stored: string, folder: string | undefined): string | undefined {
  const oid = STORED.exec(stored)?.slice(1).join('')
  return oid && folderFrom(folder) + unsizedPath(oid)
}
