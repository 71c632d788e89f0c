/** DELETE /artifactory/KEY/FOLDER/, which `jf` sends if it wants none of the plain files that a search has shown it there. */

import type { Step } from '../../../contract/records/changes.js'
import type { RouteCall } from '../../../format/route.js'
import { empty, type Reply } from '../../../http/reply.js'
import type { RequestTarget } from '../../../registry/serving/resolver.js'
import { RegistryError } from '../../../runtime/errors.js'
import { notOffered } from '../call.js'
import { isJf, refuseShadowed } from './remove-file.js'

const MOST_FILES = 1000

/** `jf` names a top-level folder without a trailing slash. Throws `conflict` if a file has that name too, since `jf` may mean either. */
export async function namesTopFolder(
  call: RouteCall<unknown>,
  { format, path, through }: RequestTarget,
): Promise<boolean> {
  const name = path.slice(1)
  if (!format.isPlain || !isJf(call) || name.includes('/')) return false
  const { key } = through ?? call.repository
  const firstAt = async (prefix: string): Promise<string | undefined> =>
    (await call.elsewhere(key, prefix)?.held().files({ prefix, limit: 1 }))?.[0]?.path
  if ((await firstAt(`${name}/`)) === undefined) return false
  if ((await firstAt(name)) !== name) return true
  throw new RegistryError(
    'conflict',
    `${name} is both a file and a folder in ${key}, and jf does not say which one it means. Remove the file with "cairn remove KEY/PATH", or the folder's files with "jf rt delete KEY/PATH/"`,
  )
}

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
