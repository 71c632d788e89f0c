/**
 * Uses refresh tokens to update the groups and status of logged-in users. Each token is used well before it expires, and its
 * replacement is stored before the rest of the answer is processed. If the provider rejects a token, only the session that it
 * belongs to ends.
 */
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { ProviderParts } from '../provider.js'
import type { OidcClient } from './client.js'
import type { OidcGrant, OidcGrants } from './grants.js'
import { type Claims, completed, identityOf } from './identity.js'
import type { OidcSettings } from './settings.js'

export interface OidcRenewalParts extends Pick<ProviderParts, 'federation' | 'console' | 'endSessions'> {
  client: OidcClient
  grants: OidcGrants
}

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

export class OidcRenewal {
  readonly #provider: string
  readonly #settings: OidcSettings
  readonly #parts: OidcRenewalParts

  constructor(provider: string, settings: OidcSettings, parts: OidcRenewalParts) {
    this.#provider = provider
    this.#settings = settings
    this.#parts = parts
  }

  async run(signal: AbortSignal): Promise<void> {
    const { grants } = this.#parts
    await grants.sweep()
    const { refresh_minutes, outage_grace_hours } = this.#settings
    if (refresh_minutes === 0) return
    for (const grant of await grants.due()) {
      signal.throwIfAborted()
      if (!(await this.#renewed(grant))) break
    }
    for (const grant of await grants.endFailing(outage_grace_hours * HOUR_MS)) await this.endSession(grant)
  }

  /**
   * Delay before a refresh token is used: half of its lifetime, if the provider reports one (`refresh_expires_in`, in
   * seconds), but no more than the configured interval.
   */
  waitMs(tokens: object): number {
    const most = this.#settings.refresh_minutes * MINUTE_MS
    const seconds = 'refresh_expires_in' in tokens ? tokens.refresh_expires_in : undefined
    return typeof seconds === 'number' && seconds > 0 ? Math.min(most, seconds * 500) : most
  }

  /** Ends the session that a grant belongs to. The user's other sessions continue. */
  async endSession({ session, person }: OidcGrant): Promise<void> {
    const { federation, console } = this.#parts
    const user = await federation.accountOf(this.#provider, person)
    if (user !== undefined) await console.endOpenedBy(user, { method: this.#provider, providerSession: session })
  }

  async endAll(person: string): Promise<void> {
    const user = await this.#parts.federation.accountOf(this.#provider, person)
    if (user !== undefined) await this.#parts.endSessions(user)
  }

  /** Returns false if the provider is unreachable, so that the other grants need not be tried. */
  async #renewed(grant: OidcGrant & { refreshToken: string }): Promise<boolean> {
    const { client, grants, federation } = this.#parts
    const { session, subject, person } = grant
    try {
      const tokens = await client.refresh(grant.refreshToken, (next) => grants.replace(session, next))
      const claimed = (tokens.claims() as Claims | undefined) ?? {}
      const claims = await completed(claimed, subject, tokens.access_token, client, this.#settings)
      await grants.renewed(session, this.waitMs(tokens))
      if (!(await federation.updateExisting(identityOf(this.#provider, person, claims, this.#settings)))) {
        await grants.endSubject(subject)
        await this.endAll(person)
      }
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      if (error.code === 'provider_invalid_grant') {
        await grants.endSession(session)
        await this.endSession(grant)
      } else if (error.kind === 'unavailable') await grants.failed()
      else await grants.failed(session)
      return error.kind !== 'unavailable'
    }
    return true
  }
}
