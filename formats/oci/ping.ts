/**
 * GET /v2/: tells clients that this is a registry and that it requires a token. It always requires one, even where anybody may read: Docker
 * only learns here how to get a token, and would otherwise push without one. A client without an account gets a token for anonymous access.
 */

import type { Principal } from '../../protocol/contract/records/principal.js'
import type { RootCall } from '../../protocol/format/root-route.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { VERSION_HEADER } from './failure.js'

export async function ping(call: RootCall): Promise<Reply> {
  await demandToken(call)
  return okReply()
}

/** The same route below the URL of a repository, where access has already been checked. */
export async function pingRepository(_: RouteCall<unknown>): Promise<Reply> {
  return okReply()
}

/** Returns the client's principal, which may be anonymous. Throws `unauthenticated` when the request has no credentials at all. */
export async function demandToken({ request, principal }: RootCall): Promise<Principal> {
  if (!request.headers.has('authorization')) throw new RegistryError('unauthenticated', 'This needs a token')
  return principal()
}

function okReply(): Reply {
  return json({}, 200, { ...VERSION_HEADER, 'cache-control': 'no-store' })
}
