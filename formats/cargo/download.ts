/** GET /api/v1/crates/{crate}/{version}/download: the .crate file, without a redirect. The file also has a path of its own. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { findVersion, knownVersion } from './known.js'
import { cratePath } from './name.js'

export async function download(call: RouteCall<{ crate: string; version: string }>): Promise<Reply> {
  const { crate, version } = call.params
  const listed = await findVersion(call.repository, crate, version)
  // A stored crate is still served after the upstream's index has dropped it.
  const reply = await call.send(listed?.entry.files[0]?.path ?? cratePath(crate, version))
  if (reply) return reply
  await knownVersion(call.repository, crate, version)
  throw new RegistryError('missing', `The bytes of ${crate} ${version} are not here`)
}
