/** Logging in through LDAP, OIDC, OAuth 2 and SAML. The providers are opened with the accounts, which depend on them (../open.ts). */

import { feature } from '../../feature.js'
import { providerEndpoints } from './providers.endpoints.js'

const SESSIONS = { is: 'lost', as: 'sessions and refresh tokens' } as const

export const identityFeature = feature({
  endpoints: [providerEndpoints],
  state: {
    tables: {
      identity_provider: { is: 'carried', parcel: 'provider', by: 'key' },
      identity: {
        is: 'carried',
        parcel: 'user',
        by: 'user_name',
        reset: { last_at: new Date(0).toISOString() },
        user: 'deleted',
      },
      identity_grant: SESSIONS,
      used_once: SESSIONS,
    },
  },
})
