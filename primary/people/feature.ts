/** People and machines that send requests, what they may do, and the audit trail of what they did. */

import { type Diagnosis, orOk, warning } from '../../protocol/process/doctor/examine.js'
import { checkCertificate } from '../../protocol/process/doctor/machine.js'
import { feature, type ProcessParts } from '../feature.js'
import { auditEndpoints } from './accounts/audit.endpoints.js'
import { authEndpoints } from './accounts/auth.endpoints.js'
import { sweepAtClockCorrections } from './accounts/clock-correction.js'
import { expiringEndpoints } from './accounts/expiring.endpoints.js'
import { ExpiringCredentials } from './accounts/expiring.js'
import { grantEndpoints } from './accounts/grants.endpoints.js'
import { groupEndpoints, roleEndpoints } from './accounts/groups.endpoints.js'
import { nameEndpoint } from './accounts/names.endpoints.js'
import { passwordLinkEndpoints } from './accounts/password-links.endpoints.js'
import { projectEndpoints } from './accounts/projects.endpoints.js'
import { userEndpoints } from './accounts/users.endpoints.js'
import { type AccessControl, type AccessControlParts, openAccessControl } from './open.js'
import { tokenEndpoints } from './tokens.endpoints.js'

const EXPIRING_MS = 60_000

const SESSIONS = { is: 'lost', as: 'sessions and refresh tokens' } as const
const AUDIT = { is: 'lost', as: 'the audit trail' } as const
const OF_USER = { is: 'carried', parcel: 'user', by: 'user_name', user: 'deleted' } as const

export const peopleFeature = feature({
  open: async (parts: ProcessParts & AccessControlParts) => {
    const access = await openAccessControl(parts.settings, parts)
    await sweepAtClockCorrections(access.accounts, parts)
    return { access, ...access, projects: access.accounts.projects, expiring: watchExpiring(parts, access) }
  },
  endpoints: [
    authEndpoints,
    tokenEndpoints,
    userEndpoints,
    passwordLinkEndpoints,
    grantEndpoints,
    groupEndpoints,
    roleEndpoints,
    projectEndpoints,
    nameEndpoint,
    expiringEndpoints,
    auditEndpoints,
  ],
  configuration: () => import('./configuration.js'),
  observe: ({ expiring }, metrics) =>
    metrics.gauge(
      'cairn_credentials_due',
      'Tokens, secrets, certificates and keys of machines that expire soon or have expired.',
      () => expiring.due.length,
    ),
  checks: ({ settings, expiring }) => ({
    certificates: () => checkCertificate(settings, Date.now()),
    credentials: () => checkCredentials(expiring),
  }),
  state: {
    tables: {
      password: OF_USER,
      totp: { ...OF_USER, reset: { step: 0 } },
      recovery_code: OF_USER,
      passkey: { ...OF_USER, reset: { counter: 0, used_at: null } },
      console_session: { ...SESSIONS, user: 'deleted' },
      refresh_token: { ...SESSIONS, user: 'deleted' },
      token_use: { is: 'lost', as: 'counts of downloads, who downloaded, and other statistics' },
      audit: AUDIT,
      audit_head: AUDIT,
    },
  },
})

/** Reports credentials of machines before they expire, the certificates of both ports included. */
function watchExpiring(
  { settings: { tls }, storage: { pool, keys }, log, life }: ProcessParts & AccessControlParts,
  { accounts, providers }: AccessControl,
): ExpiringCredentials {
  const expiring = new ExpiringCredentials({
    directory: accounts.directory,
    providers,
    pool,
    certificates: new Map([
      ...(tls ? [["clients' port", tls.certFile] as const] : []),
      ["nodes' port", keys.tls.certFile],
    ]),
    onDue: ({ credential, of, until }) =>
      log.warn({ credential, of, until }, 'a credential expires soon, or has expired'),
    nowMs: Date.now,
  })
  life.regularly(() => expiring.refresh(), EXPIRING_MS, 'credentials that expire were not looked for')
  return expiring
}

async function checkCredentials(expiring: ExpiringCredentials): Promise<Diagnosis[]> {
  // The certificate for clients has a check of its own.
  const due = (await expiring.list()).filter(({ state, of }) => state !== 'valid' && of !== "clients' port")
  const problems = due.map(({ credential, of, state }) =>
    warning(
      `${credential} of ${of} ${state === 'due' ? 'expires soon' : 'has expired'}`,
      'Renew it',
      '/admin/expiring',
    ),
  )
  return orOk(problems, 'No token, secret or key of a machine expires soon')
}
