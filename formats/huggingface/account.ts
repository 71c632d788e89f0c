/** Tokens, and the questions with which clients check theirs. */

import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { ANONYMOUS_TOKEN } from '../../protocol/registry/access/token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ModelCall } from './name.js'
import { requireCommit } from './revision.js'

const HUB_TOKEN = /^Bearer +(?:hf|api_org)_[\w.-]+$/

/** Clients send the token that they have saved for the hub to every endpoint. It counts as none, and is never looked at again. */
export function credentials({ headers }: HttpRequest): string | undefined {
  return HUB_TOKEN.test(headers.get('authorization') ?? '') ? `Bearer ${ANONYMOUS_TOKEN}` : undefined
}

export async function whoAmI(call: RouteCall<unknown>): Promise<Reply> {
  const { name, user } = call.principal
  if (!user) throw new RegistryError('unauthenticated', 'Log in with a token of Cairn')
  // `hf auth login` saves the token under its display name.
  const accessToken = { displayName: 'cairn', role: call.allowedPrefixes('write').length > 0 ? 'write' : 'read' }
  const auth = { type: 'access_token', accessToken }
  return json({ type: 'user', name, orgs: [], auth }, 200, { 'cache-control': 'no-store' })
}

export async function checkWriteAccess(call: ModelCall): Promise<Reply> {
  call.target()
  return checkAccess(call)
}

export async function checkAccess(call: ModelCall): Promise<Reply> {
  return json({}, 200, (await requireCommit(call)).headers)
}
