/**
 * GET /{path}: the file itself; otherwise the checksum of a file (`{path}.sha256`); otherwise a redirect to the folder of that name. A
 * folder is the page of a download site that has pages, and otherwise a list of the files that are recorded.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { isFolder } from '../../protocol/format/site-question.js'
import { digestHeaders } from '../../protocol/http/digests.js'
import { encodePath } from '../../protocol/http/path.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listing } from './listing.js'
import { sidecar } from './sidecar.js'
import { hasUpstreamPage, isForUpstreamPage } from './site/folders.js'
import { sendFromSites } from './site/serve.js'
import { mirrorsIn, type Site } from './site/site.js'

export async function get(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { path } = call.params
  const sites = mirrorsIn(call.repository).map(({ site }) => site)
  if (isFolder(path) && !(await isForUpstreamPage(call, sites))) return listing(call)
  const reply = await (sites.length > 0 ? sendFromSites(call, sites) : call.send(path, digestHeaders))
  if (reply) return reply
  if (isFolder(path)) throw missingError(call, sites)
  const made = await sidecar(call, sites)
  if (made) return made
  const [below] = await call.repository.files({ prefix: `${path}/`, limit: 1 })
  const isListed = below?.package.startsWith(`${path}/`) && !below.path.includes('/?') && call.may('read', below.path)
  if (!isListed && !(await hasUpstreamPage(call, sites))) throw missingError(call, sites)
  // A relative URL works behind any proxy. The leading './' keeps a name with a colon from being read as a URL scheme.
  const name = path.slice(path.lastIndexOf('/') + 1)
  return empty(302, { location: `./${encodePath(name)}/`, 'cache-control': 'no-cache' })
}

function missingError(
  { params: { path }, repository }: RouteCall<{ path: string }>,
  sites: readonly Site[],
): RegistryError {
  const isUnlisted = sites.length > 0 && sites.every((site) => !site.urlOf(path))
  const why = isUnlisted ? ', which mirrors no such host or folder' : ''
  return new RegistryError('missing', `There is no ${path || 'page'} in ${repository.key}${why}`)
}
