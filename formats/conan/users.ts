/**
 * The version check and the log-in. The client first sends its user name and password, or a token as the password, and then the text that it
 * received as a Bearer token.
 */

import type { RootCall } from '../../protocol/format/root-route.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply, text } from '../../protocol/http/reply.js'
import { bearerFor } from '../../protocol/registry/serving/bearer.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

const NO_STORE = { 'cache-control': 'no-store' }

/** GET /v1/ping. Without this header the client takes the server for something else. */
export async function ping(): Promise<Reply> {
  return empty(200, { ...NO_STORE, 'x-conan-server-capabilities': 'revisions,complex_search,checksum_deploy' })
}

/** GET /v2/users/authenticate, which a node passes to the primary as a POST. */
export async function authenticate(call: RootCall): Promise<Reply> {
  const authorization = call.request.headers.get('authorization')
  if (authorization === undefined) throw new RegistryError('unauthenticated', 'Wrong user or password')
  const bearer = await bearerFor(call, authorization)
  return 'value' in bearer ? text(bearer.value, 200, NO_STORE) : bearer
}

/** GET /v2/users/check_credentials */
export async function checkCredentials({ principal }: RouteCall<unknown>): Promise<Reply> {
  if (!principal.user) throw new RegistryError('unauthenticated', 'Logged user needed!')
  return text(principal.user.name, 200, NO_STORE)
}
