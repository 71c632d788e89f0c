/** Serves the files of indexes. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sendIndex } from '../generic/waiting.js'
import { isChanging } from './upstream.js'

const REDIRECTS = { most: 9, waitMs: 20_000 }

export async function readIndex(call: RouteCall<{ index: string }>): Promise<Reply> {
  const { index: path } = call.params
  const { public: isPublic, key } = call.repository.record
  const lifetime = isChanging(path) ? 'no-cache' : 'max-age=31536000, immutable'
  const headers = () => ({ 'cache-control': `${isPublic ? 'public' : 'private'}, ${lifetime}` })
  // After a redirect, apt drops the credentials that its source has in the address. It tries a silent server again instead.
  const hasCredentials = call.request.headers.get('authorization') !== undefined
  const reply = await (hasCredentials ? call.send(path, headers) : sendIndex(call, path, REDIRECTS, headers))
  if (!reply) throw new RegistryError('missing', `There is no ${path} in ${key}`)
  return reply
}
