/** Providers over accounts, as the primary composes them, for tests without one. Addresses of this machine are allowed. */
import type pg from 'pg'
import { Egress } from '../../primary/network/egress.js'
import { guard } from '../../primary/network/guard.js'
import type { PrimaryAccounts } from '../../primary/people/accounts/accounts.js'
import { WorkloadExchange } from '../../primary/people/ci/exchange.js'
import { TrustRules } from '../../primary/people/ci/rules.js'
import { Federation } from '../../primary/people/identity/federation.js'
import { guardedFetch } from '../../primary/people/identity/fetch.js'
import { IssuerKeys } from '../../primary/people/identity/issuer-keys.js'
import { OneTimeValues } from '../../primary/people/identity/one-time-values.js'
import type { ProviderKind, ProviderParts } from '../../primary/people/identity/provider.js'
import { IdentityProviders } from '../../primary/people/identity/providers.js'
import { ProvisionedAccounts, scimSettings } from '../../primary/people/scim/provisioned-accounts.js'
import type { AuditEntry } from '../../protocol/rest/api/serve.js'

export interface TestIdentity {
  providers: IdentityProviders
  federation: Federation
  provisionedAccounts: ProvisionedAccounts
  trustRules: TrustRules
  exchange: WorkloadExchange
  parts: ProviderParts
  /** What went wrong at providers. */
  faults: unknown[]
  close(): Promise<void>
}

export function testIdentity(
  pool: pg.Pool,
  accounts: PrimaryAccounts,
  kinds: readonly ProviderKind[] = [],
  nowMs: () => number = Date.now,
  audit: (entry: AuditEntry) => Promise<void> = async () => undefined,
): TestIdentity {
  const faults: unknown[] = []
  const allowed = guard(['127.0.0.1', 'localhost'])
  const egress = new Egress({ guard: allowed, connectMs: 10_000, connections: 4 })
  const outside = guardedFetch(egress)
  const once = new OneTimeValues(pool)
  const issuers = new IssuerKeys({ fetch: outside, nowMs })
  const { directory, sessions } = accounts
  const admission = (provider: string) => providers.admission(provider)
  const federation: Federation = new Federation({
    pool,
    directory,
    sessions,
    admission,
    provisioned: (identity) => provisionedAccounts.accountOf(identity),
    nowMs,
  })
  const provisionedAccounts: ProvisionedAccounts = new ProvisionedAccounts({
    pool,
    federation,
    settings: () => scimSettings(providers),
  })
  const parts: ProviderParts = {
    federation,
    pool,
    key: Buffer.alloc(32, 7),
    guard: allowed,
    fetch: outside,
    once,
    issuers,
    audit,
    console: accounts.consoleSessions,
    endSessions: (user) => accounts.endSessions(user),
    nowMs,
  }
  const providers: IdentityProviders = new IdentityProviders(kinds, parts, (error) => void faults.push(error))
  const trustRules = new TrustRules(pool)
  return {
    providers,
    federation,
    provisionedAccounts,
    trustRules,
    exchange: new WorkloadExchange({
      rules: trustRules,
      issuers,
      once,
      directory,
      audit: async () => undefined,
      nowMs,
    }),
    parts,
    faults,
    close: async () => {
      await providers.close()
      await egress.close()
    },
  }
}
