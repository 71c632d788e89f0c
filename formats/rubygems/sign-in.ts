/**
 * POST /api/v1/api_key: `gem signin` sends a user name and password, and stores the token that it gets as its API key. A token in place of
 * the password becomes the key itself.
 */

import type { RootCall } from '../../protocol/format/root-route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { parseCredentials } from '../../protocol/registry/access/credentials.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { said } from './answer.js'

export async function signIn(call: RootCall): Promise<Reply> {
  const authorization = call.request.headers.get('authorization')
  if (authorization === undefined)
    throw new RegistryError('unauthenticated', 'A user name and a password are needed to sign in')
  const credentials = parseCredentials(authorization)
  if (credentials.kind === 'password')
    return said(await call.accounts.login(credentials.user, credentials.password, 'gem signin'))
  // Throws unless the token is valid.
  await call.principal()
  return said(credentials.value)
}
