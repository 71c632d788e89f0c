/** Accounts as a node has them: the primary checks passwords, and nothing can be changed here. */

import type { Accounts } from '../../protocol/format/accounts.js'
import { hasScopes } from '../../protocol/registry/access/ownership.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PrimaryLink } from '../link/link.js'
import type { Replica } from '../replica/replica.js'

export async function passwordAtPrimary(
  link: PrimaryLink,
  user: string,
  password: string,
  remote = '',
): Promise<boolean> {
  const authorization = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
  try {
    await link.json('POST', '/fleet/v1/authenticate', { authorization, remote })
    return true
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'unauthenticated') return false
    throw error
  }
}

/** Account routes of the formats are forwarded to the primary. Only the token list, and requests about leased names, get here. */
export function readOnly(state: Replica['state']): Accounts {
  const refuse = () =>
    Promise.reject(
      new RegistryError('unavailable', 'Accounts are changed at the primary, which cannot be reached', {
        code: 'cut_off',
      }),
    )
  return {
    login: refuse,
    createToken: refuse,
    revokeToken: refuse,
    session: refuse,
    exchange: refuse,
    tokens: (principal) =>
      state
        .accessAll('token')
        .filter(
          ({ user, use, scopes }) => user === principal.user?.name && use === 'api' && hasScopes(principal, scopes),
        ),
  }
}
