/**
 * The port for identity providers. A kind is a value; a configured provider is opened from it. A provider checks passwords, or
 * has routes through which a browser logs in, or does neither (SCIM, primary/scim). All outside requests go through `parts`,
 * which enforce limits and deadlines.
 */
import type pg from 'pg'
import type { z } from 'zod'
import type { Reply } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import type { AuditEntry } from '../../../protocol/rest/api/serve.js'
import type { Guard } from '../../network/guard.js'
import type { ConsoleSessions } from '../accounts/console-sessions.js'
import type { Expiry } from './expiry.js'
import type { Federation } from './federation.js'
import type { ExternalIdentity } from './identity.js'
import type { IssuerKeys } from './issuer-keys.js'
import type { OneTimeValues } from './one-time-values.js'

export interface ProviderKind<S extends object = object> {
  readonly kind: 'ldap' | 'oidc' | 'oauth2' | 'saml' | 'scim'
  /** Includes `admissionFields`. Unknown fields are refused. */
  readonly settings: z.ZodType<S>
  /** Names of secret settings, which are stored encrypted and never shown. */
  readonly secrets: readonly string[]
  /**
   * The scope in which the provider's subjects are unique. It cannot change, because the same subject in another realm is
   * another person.
   */
  realm(settings: S): string
  /** The servers to which the secrets are sent, each with the way of connecting. Default: those of the realm, which cannot change. */
  recipients?(settings: S): string[]
  /** Tests the settings before they are saved. Throws `invalid` or `unavailable` with the reason. */
  check(settings: S, parts: ProviderParts): Promise<void>
  open(key: string, settings: S, parts: ProviderParts): IdentityProvider
}

export interface IdentityProvider {
  /** Checks a password. Returns undefined if it is wrong. Throws `unavailable` if the provider cannot be reached. */
  password?(user: string, password: string, signal: AbortSignal): Promise<ExternalIdentity | undefined>
  /** Finds a user by name at a provider that checks passwords. Throws the reason if there is none. */
  find?(user: string, signal: AbortSignal): Promise<ExternalIdentity>
  /** Compares all accounts of the provider with its current data. `isForced`: even if many accounts would be deactivated. */
  sync?(isForced: boolean): Promise<SyncResult>
  /**
   * Routes below `/admin/login/{key}/`, by method and name, for example `GET callback`. `GET start` is the key's own path, to
   * which the log-in page links. `GET logout` is opened when a user who logged in through this provider logs out here
   * (provider-logout.ts).
   */
  readonly routes?: Readonly<Record<string, ProviderRoute>>
  /** Periodic work, for example updating groups. The provider sets the deadline; `ending` is aborted when the primary stops. */
  tick?(ending?: AbortSignal): Promise<void>
  /** Expiry dates of its secrets and certificates. Throws if they cannot be determined at the moment. */
  expiries?(): Promise<Expiry[]>
  close?(): Promise<void>
}

/** Result of a sync. The lists contain user names. */
export interface SyncResult {
  accounts: number
  deactivated: string[]
  reactivated: string[]
  /** Users who were kept active because no other administrator would remain. */
  kept: string[]
}

export type ProviderRoute = (request: HttpRequest) => Promise<Reply>

export interface ProviderParts {
  federation: Federation
  pool: pg.Pool
  /** Key for `seal` and `unseal`. */
  key: Uint8Array
  /** Decides which addresses may be connected to. */
  guard: Guard
  /** Like the global `fetch`, but only for allowed addresses, without redirects, and with size limits and a deadline. */
  fetch: typeof fetch
  once: OneTimeValues
  /** Public keys of token issuers. */
  issuers: IssuerKeys
  audit: (entry: AuditEntry) => Promise<void>
  console: Pick<ConsoleSessions, 'open' | 'openedByProvider' | 'endOpenedBy'>
  /** Ends all sessions of a user, including those of the console. */
  endSessions(user: string): Promise<void>
  nowMs: () => number
}
