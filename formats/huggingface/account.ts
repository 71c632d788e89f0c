/** The questions with which clients check their token. */

import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ModelCall } from './name.js'
import { requireCommit } from './revision.js'

export async function whoAmI(call: RouteCall<unknown>): Promise<Reply> {
  const { name, user } = call.principal
  if (!user) throw new RegistryError('unauthenticated', 'Log in with a token of Cairn')
  // `hf auth login` saves the token under its display name.
  const accessToken = { displayName: 'cairn', role: call.allowedPrefixes('write').length > 0 ? 'write' : 'read' }
  const auth = { type: 'access_token', accessToken }
  return json({ type: 'user', name, orgs: [], auth }, 200, { 'cache-control': 'no-store' })
}

export async function checkAccess(call: ModelCall): Promise<Reply> {
  return json({}, 200, (await requireCommit(call)).headers)
}
