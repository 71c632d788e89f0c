/** Serves the files of indexes. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isChanging } from './upstream.js'

export async function readIndex(call: RouteCall<{ index: string }>): Promise<Reply> {
  const { index: path } = call.params
  const { public: isPublic, key } = call.repository.record
  const lifetime = isChanging(path) ? 'no-cache' : 'max-age=31536000, immutable'
  const reply = await call.send(path, () => ({ 'cache-control': `${isPublic ? 'public' : 'private'}, ${lifetime}` }))
  if (!reply) throw new RegistryError('missing', `There is no ${path} in ${key}`)
  return reply
}
