/**
 * Opens everything that decides who a client is and what it may do: accounts, the audit trail, identity providers,
 * provisioning through SCIM, and trust rules for CI jobs. They depend on one another, so they are created together.
 */

import { randomUUID } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import { LOCAL_TOKEN_FILE, type PrimarySettings } from '../../protocol/process/settings.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { PROVIDER_PRINCIPAL } from '../../protocol/registry/access/rule.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { DeclaredState } from '../database/declared-state.js'
import { credentialKey } from '../database/sealing.js'
import { Egress } from '../network/egress.js'
import type { UpstreamClientOptions } from '../packages/upstream/client.js'
import type { PrimaryStorage } from '../storage/open.js'
import { FIRST_ADMINISTRATOR, PrimaryAccounts } from './accounts/accounts.js'
import { Audit } from './accounts/audit.js'
import { PackageAudit } from './accounts/audit-packages.js'
import { BreachedPasswords } from './accounts/breached.js'
import { PasswordHashes } from './accounts/password.js'
import { Syslog } from './accounts/syslog.js'
import { WorkloadExchange } from './ci/exchange.js'
import { TrustRules } from './ci/rules.js'
import { Federation } from './identity/federation.js'
import { guardedFetch } from './identity/fetch.js'
import { IssuerKeys } from './identity/issuer-keys.js'
import { providerKinds } from './identity/kinds.js'
import { OneTimeValues } from './identity/one-time-values.js'
import { IdentityProviders } from './identity/providers.js'
import { ProvisionedAccounts, scimSettings } from './scim/provisioned-accounts.js'

const USES_FLUSH_MS = 10_000
const SWEEP_MS = 3_600_000
const PROVIDERS_TICK_MS = 60_000
const CONNECT_MS = 10_000
const CONNECTIONS = 8

export interface AccessControl {
  accounts: PrimaryAccounts
  audit: Audit
  gate: Gate
  federation: Federation
  providers: IdentityProviders
  provisionedAccounts: ProvisionedAccounts
  trustRules: TrustRules
  exchange: WorkloadExchange
  /** Identifies the sender of a request by its Authorization header alone. */
  signedIn: (request: HttpRequest) => Principal | Promise<Principal>
}

export interface AccessControlParts {
  declared: DeclaredState
  storage: PrimaryStorage
  /** How identity providers are reached. */
  outside: UpstreamClientOptions
  /** scrypt's N for new password hashes. undefined: the default. */
  passwordCost: number | undefined
  showPassword: ((password: string) => void) | undefined
  log: Logger
  life: Lifetime
}

export async function openAccessControl(
  settings: PrimarySettings,
  { storage, declared, outside, passwordCost, showPassword, log, life }: AccessControlParts,
): Promise<AccessControl> {
  const { pool, ledger, state, keysDir, sealingKey, clock } = storage
  const audit = auditTrail(settings, storage, log, life)
  const accounts: PrimaryAccounts = new PrimaryAccounts({
    pool,
    declared,
    ledger,
    metadata: state,
    hashes: new PasswordHashes(passwordCost),
    nowMs: clock.nowMs,
    wallMs: Date.now,
    checkWithProviders: (user, password) => providers.password(user, password),
    exchange: (token, { id, origin, remote }) => exchange.exchange({ token, origin, remote, requestId: id }),
    key: await credentialKey(join(keysDir, 'accounts.key')),
    secondFactor: settings.secondFactor,
    tokens: settings.tokens,
    breached: await BreachedPasswords.load(settings.passwordList),
    onPassword: (who, outcome, remote) =>
      void audit
        .record({ who, action: 'auth.password', subject: '', outcome, requestId: '', remote, detail: {} })
        .catch((error) => log.error(errorFields(error), 'a log-in was not recorded in the audit trail')),
  })
  const gate = new Gate(state, accounts, {
    anonymousReads: settings.anonymous,
    nowMs: clock.nowMs,
    uses: accounts.lastUses.pending,
    formats,
  })
  const generated = await accounts.createFirstAdministrator(settings.adminPassword)
  if (generated !== undefined) showPassword?.(generated)
  await writeLocalToken(settings.data, accounts, state)
  life.regularly(() => accounts.lastUses.flush(), USES_FLUSH_MS, 'the last uses of tokens were not written')
  life.regularly(
    clock.whenSure(() => accounts.sweep()),
    SWEEP_MS,
    'expired sessions were not removed',
  )

  const once = new OneTimeValues(pool)
  life.regularly(
    clock.whenSure(() => once.sweep(Date.now())),
    SWEEP_MS,
    'expired one-time values were not removed',
  )
  const federation: Federation = new Federation({
    pool,
    directory: accounts.directory,
    sessions: accounts.sessions,
    admission: (provider) => providers.admission(provider),
    provisioned: (identity) => provisionedAccounts.accountOf(identity),
    onUnknownGroups: (provider, { name: user, disabled }, code) => {
      log.warn(
        { provider, user, disabled, code },
        'a user is in too many groups, and has lost those of the identity provider; let it send only the groups that matter here',
      )
      const [who, detail] = [PROVIDER_PRINCIPAL + provider, { user, disabled, code }]
      return audit.record({
        who,
        action: 'users.lose_groups',
        subject: user,
        outcome: 'ok',
        requestId: '',
        remote: '',
        detail,
      })
    },
  })
  const provisionedAccounts: ProvisionedAccounts = new ProvisionedAccounts({
    pool,
    federation,
    settings: () => scimSettings(providers),
  })
  const egress = new Egress({ ...outside, connectMs: outside.connectMs ?? CONNECT_MS, connections: CONNECTIONS })
  life.onClose(() => egress.close())
  const fetch = guardedFetch(egress)
  const issuers = new IssuerKeys({ fetch, nowMs: Date.now })
  const providers: IdentityProviders = new IdentityProviders(
    providerKinds,
    {
      federation,
      pool,
      key: sealingKey,
      guard: outside.guard,
      fetch,
      once,
      issuers,
      audit: (entry) => audit.record(entry),
      console: accounts.consoleSessions,
      endSessions: (user) => accounts.endSessions(user),
      nowMs: Date.now,
    },
    (error, provider) => log.warn({ provider, ...errorFields(error) }, 'an identity provider failed'),
  )
  await providers.start()
  const trustRules = new TrustRules(pool)
  await trustRules.start()
  const exchange: WorkloadExchange = new WorkloadExchange({
    rules: trustRules,
    issuers,
    once,
    directory: accounts.directory,
    audit: (entry) => audit.record(entry),
    nowMs: Date.now,
  })
  life.onClose(() => providers.close())
  // The sync of a large directory takes minutes, and must not hold up the renewal of sessions.
  for (const { kind } of providerKinds)
    life.regularly(() => providers.tick(life.ending, kind), PROVIDERS_TICK_MS, 'identity providers were not updated')
  const signedIn = (request: HttpRequest) => {
    const credentials = request.headers.get('authorization')
    return credentials === undefined ? gate.anonymous : gate.authenticate(credentials, request.remote)
  }
  return {
    accounts,
    audit,
    gate,
    federation,
    providers,
    provisionedAccounts,
    trustRules,
    exchange,
    signedIn,
  }
}

function auditTrail(
  { syslog: url, breakGlass }: PrimarySettings,
  { pool, logReader }: PrimaryStorage,
  log: Logger,
  life: Lifetime,
): Audit {
  const onOutage = (sentence: string, error: unknown) =>
    log.warn(error === undefined ? {} : errorFields(error), sentence)
  const onRecovery = ({ dropped }: { dropped: number }) =>
    log.info({ dropped }, 'the syslog server receives audit rows again')
  const syslog = url === undefined ? undefined : new Syslog({ url: new URL(url), onOutage, onRecovery })
  if (syslog) life.onClose(() => syslog.close())
  const audit = new Audit(pool, {
    onRecorded: (row) => {
      syslog?.send(row)
      if (row.who === breakGlass) log.error({ alarm: true, audit: row }, 'the emergency account is in use')
    },
  })
  const { follower } = new PackageAudit({ pool, audit, logReader })
  life.onClose(() => follower.close())
  audit.completeWith(() => follower.catchUp())
  return audit
}

/** Creates an administrator's token for programs on this machine (`cairn up`), readable only by the owner of the data. */
async function writeLocalToken(data: string, accounts: PrimaryAccounts, state: MetadataState): Promise<void> {
  const path = join(data, LOCAL_TOKEN_FILE)
  const before = await readFile(path, 'utf8').catch(() => undefined)
  if (before !== undefined) return
  const user = state.access('user', FIRST_ADMINISTRATOR)
  if (!user) return
  const { value } = await accounts.createPermanentToken(user, `local ${randomUUID().slice(0, 8)}`)
  await writeFile(path, value, { mode: 0o600, flush: true })
}
