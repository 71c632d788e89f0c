/** Logging in through LDAP, OIDC, OAuth 2 and SAML. The providers are opened with the accounts, which depend on them (../open.ts). */

import { feature } from '../../feature.js'
import { providerEndpoints } from './providers.endpoints.js'

export const identityFeature = feature({ endpoints: [providerEndpoints] })
