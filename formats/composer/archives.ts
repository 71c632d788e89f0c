/** GET and DELETE of an archive. */

import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { currentVersions } from './metadata.js'
import { isCommit, isWholeCommit, parseArchivePath } from './path.js'

type ArchiveCall = RouteCall<{ vendor: string; name: string; version: string; file: string }>

export async function download(call: ArchiveCall): Promise<Reply> {
  const path = pathOf(call)
  const reply = await call.send(path)
  if (reply) return reply
  // The addresses of other registries name no reference, so they lead to the archive that the version has now.
  const asked = parseArchivePath(path)
  if (!asked || isWholeCommit(asked.stem)) throw noArchive(path)
  const [current] = (await currentVersions(call.repository, asked.name)).get(asked.version)?.files ?? []
  if (!current || current.path === path || !call.may('read', current.path)) throw noArchive(path)
  // A requirement may abbreviate the commit.
  if (isCommit(asked.stem) && !parseArchivePath(current.path)?.stem.startsWith(asked.stem)) throw noArchive(path)
  return { status: 302, headers: { location: `${call.base}/${encodeURI(current.path)}`, 'cache-control': 'no-store' } }
}

/** Removes a release, or one build of a branch. */
export async function remove(call: ArchiveCall): Promise<Reply> {
  const target = call.target()
  const file = await call.repository.file(pathOf(call))
  if (!file) throw noArchive(pathOf(call))
  await target.commit([{ kind: 'remove', package: file.package, version: file.version }], call.principal)
  return empty(204)
}

function pathOf({ params: { vendor, name, version, file } }: ArchiveCall): string {
  return `${vendor}/${name}/${version}/${file}`
}

function noArchive(path: string): RegistryError {
  return new RegistryError('missing', `There is no ${path} here`)
}
