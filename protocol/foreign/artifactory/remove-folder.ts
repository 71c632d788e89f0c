/** DELETE /artifactory/KEY/FOLDER/, which `jf` sends if it wants none of the plain files that a search has shown it there. */

import { RegistryError } from '../../errors.js'
import type { RouteCall } from '../../format/route.js'
import { empty, type Reply } from '../../http/reply.js'
import type { Step } from '../../records/changes.js'
import type { RequestTarget } from '../../serving/resolver.js'
import { notOffered } from '../call.js'
import { refuseShadowed } from './remove-file.js'

const MOST_FILES = 1000

/** Removes all of those files or none. Files that the caller cannot see stay, also quarantined ones, since `jf` could not exclude them. */
export async function removeFolder(call: RouteCall<unknown>, { path: asked, through }: RequestTarget): Promise<Reply> {
  const folder = asked.slice(1)
  const target = call.target()
  call.requireAccess('read', folder)
  const listed =
    (await call.elsewhere(call.repository.key, folder)?.files({ prefix: folder, limit: MOST_FILES + 1 })) ?? []
  if (folder === '' || listed.length > MOST_FILES)
    throw notOffered(
      `deleting a whole repository, or more than ${MOST_FILES} files at once`,
      'Delete smaller folders, or use "cairn retention"',
    )
  const files = listed.filter(({ path }) => call.may('read', path) && (!through || call.elsewhere(through.key, path)))
  if (files.length === 0) throw new RegistryError('missing', `There is no folder ${folder}`)
  for (const { path } of files) call.requireAccess('delete', path)
  for (const file of files) await refuseShadowed(call, file)
  await target.commit(
    files.map(({ package: name, version }): Step => ({ kind: 'remove', package: name, version })),
    call.principal,
  )
  return empty()
}
