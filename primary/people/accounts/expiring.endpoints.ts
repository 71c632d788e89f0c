/** Credentials that automated systems depend on, with their expiry dates. */
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { expiringList } from '../../../protocol/rest/shapes/expiring.js'
import type { ExpiringCredentials } from './expiring.js'

export function expiringEndpoints({ expiring }: { expiring: Pick<ExpiringCredentials, 'list'> }) {
  return [
    endpoint({
      name: 'expiring_credentials.list',
      method: 'GET',
      path: `${API}/expiring-credentials`,
      summary: 'Lists tokens, secrets, certificates and keys that automated systems depend on, sorted by expiry date',
      access: 'auditor',
      reply: expiringList,
      handle: async () => ({
        items: (await expiring.list()).map(({ credential, of, until, state }) => ({
          credential,
          of,
          expires_at: until,
          state,
        })),
      }),
    }),
  ]
}
