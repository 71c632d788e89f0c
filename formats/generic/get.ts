/** GET /{path}: the file itself; otherwise the checksum of a file (`{path}.sha256`); otherwise a redirect to the folder of that name. */

import type { RouteCall } from '../../protocol/format/route.js'
import { digestHeaders } from '../../protocol/http/digests.js'
import { encodePath } from '../../protocol/http/path.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listing } from './listing.js'
import { sidecar } from './sidecar.js'

export async function get(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { path } = call.params
  if (path === '' || path.endsWith('/')) return listing(call)
  const reply = await call.send(path, digestHeaders)
  if (reply) return reply
  const made = await sidecar(call)
  if (made) return made
  const [below] = await call.repository.files({ prefix: `${path}/`, limit: 1 })
  if (!below || !call.may('read', below.path))
    throw new RegistryError('missing', `There is no ${path} in ${call.repository.key}`)
  // A relative URL works behind any proxy. The leading './' keeps a name with a colon from being read as a URL scheme.
  const name = path.slice(path.lastIndexOf('/') + 1)
  return empty(302, { location: `./${encodePath(name)}/`, 'cache-control': 'no-cache' })
}
