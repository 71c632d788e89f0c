/** For publishes that are repeated: the files that a format derives from an upload need to be made again only if they are lost. */

import type { Manifest } from '../../contract/records/packages.js'
import { isAttachment } from '../../format/attachment.js'
import type { PublishTarget } from '../../stores/publish-target.js'

/** Whether the content store lacks the bytes of one of a version's files. Attachments do not count, since no publish brings them. */
export async function hasLostFiles(
  target: PublishTarget,
  version: Pick<Manifest, 'files'> | undefined,
): Promise<boolean> {
  for (const file of version?.files ?? [])
    if (!('offered' in file) && !isAttachment(file) && (await target.hasLost(file))) return true
  return false
}
