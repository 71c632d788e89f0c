/**
 * Exchanges the credentials of a log-in for a bearer token, for ecosystems whose clients demand one. The result is an ordinary token that
 * the primary and all nodes accept, so it never grants more than its user has. A node that is cut off still accepts tokens; only passwords
 * need the primary.
 */

import type { RootCall } from '../../format/root-route.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import { parseCredentials } from '../access/credentials.js'
import { pairToken } from '../access/imported.js'

export interface BearerToken {
  value: string
  /** undefined: the client's own token, which ends when it was set to. */
  expiresInSeconds: number | undefined
  /** True when the client may store the token instead of the password. */
  lasting: boolean
}

/** Returns the reply of the primary where only the primary can decide. Throws `unauthenticated`. */
export async function bearerFor(call: RootCall, authorization: string): Promise<BearerToken | Reply> {
  const principal = await call.principal(authorization)
  const credentials = parseCredentials(authorization)
  if (credentials.kind === 'token')
    return { value: credentials.value, expiresInSeconds: undefined, lasting: principal.token?.use === 'api' }
  if (principal.token)
    return { value: pairToken(credentials.user, credentials.password), expiresInSeconds: undefined, lasting: false }
  if (call.forward) return call.forward(withCredentials(call.request, authorization))
  return { ...(await call.accounts.session(principal)), lasting: false }
}

/** Sent as a POST, because a node waits for the effect of a POST: it must know the new token before the client uses it. */
function withCredentials(request: HttpRequest, authorization: string): HttpRequest {
  const { id, path, query, signal, remote, origin, prefix } = request
  const headers = new Map([['authorization', authorization]])
  return { id, method: 'POST', path, query, headers, length: 0, body: nothing(), signal, remote, origin, prefix }
}

async function* nothing(): AsyncGenerator<Uint8Array, void, undefined> {}
