/** GET: packages, indexes and listings of folders. DELETE: removes a package. */

import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listing } from '../generic/listing.js'
import { sendIndex } from '../generic/waiting.js'
import { extraPath } from './extras.js'
import { INDEXES, isMutable } from './name.js'

/** librepo follows six, and a proxy in front of Cairn may need one. */
const REDIRECTS = { most: 5, waitMs: 20_000 }

export async function get(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { path } = call.params
  if (path === '' || path.endsWith('/')) return listing(call)
  const reply = await (path.includes(`/${INDEXES}/`) ? sendIndex(call, path, REDIRECTS) : call.send(path))
  return reply ?? fromGiteaPath(path) ?? missing(call, path)
}

/**
 * Leads from Gitea's paths, which dnf keeps in its cache for two days, to the imported files. A repository may have files of its own at
 * these paths, so they cannot be rewritten beforehand.
 */
function fromGiteaPath(path: string): Reply | undefined {
  const [, file] = /^package\/(?:[^/]+\/){3}([^/]+\.rpm)$/.exec(path) ?? []
  const location =
    path === 'repository.key' ? `${INDEXES}/repomd.xml.key` : file && `../../../../${encodeURIComponent(file)}`
  return location ? empty(302, { location, 'cache-control': 'no-cache' }) : undefined
}

export async function getIndex(call: RouteCall<{ file: string }>): Promise<Reply> {
  const path = `${INDEXES}/${call.params.file}`
  const revalidated = () => ({ 'cache-control': 'no-cache' })
  const reply = await sendIndex(call, path, REDIRECTS, isMutable(path) ? revalidated : undefined)
  if (reply) return reply
  const extra = await extraPath(call)
  return (extra === undefined ? undefined : await call.send(extra, revalidated)) ?? missing(call, path)
}

export async function remove(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { repository, params, principal } = call
  const target = call.target()
  const file = await repository.file(params.path)
  if (!file) return missing(call, params.path)
  await target.commit([{ kind: 'remove', package: file.package, version: file.version }], principal)
  return empty(204)
}

function missing({ repository }: RouteCall<unknown>, path: string): never {
  throw new RegistryError('missing', `There is no ${path} in ${repository.key}`)
}
