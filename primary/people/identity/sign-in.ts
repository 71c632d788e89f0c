/** The last step of every log-in through a provider: the account, the audit trail and the console session. */

import type { Reply } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ExternalIdentity } from './identity.js'
import type { ProviderParts } from './provider.js'

/** Throws `forbidden` for a user who may not log in. */
export async function signIn(
  { federation, console, audit }: Pick<ProviderParts, 'federation' | 'console' | 'audit'>,
  identity: ExternalIdentity,
  request: HttpRequest,
  next: string,
  /** The provider's id for its own session. */
  providerSession?: string,
): Promise<Reply> {
  const record = (who: string, outcome: string) =>
    audit({
      who,
      action: 'console.login',
      subject: request.path,
      outcome,
      requestId: request.id,
      remote: request.remote,
      detail: { provider: identity.provider, subject: identity.subject },
    })
  const known = (await federation.accountOf(identity.provider, identity.subject)) ?? 'anonymous'
  try {
    const user = await federation.admit(identity)
    const reply = await console.open(user, request, { method: identity.provider, next, providerSession })
    await record(user.name, 'ok')
    return reply
  } catch (error) {
    await record(known, error instanceof RegistryError ? error.code : 'internal')
    throw error
  }
}
