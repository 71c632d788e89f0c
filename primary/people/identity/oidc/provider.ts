/**
 * Log-in with OpenID Connect: the authorization code flow with PKCE, state and nonce. Groups come from the ID token and the
 * userinfo endpoint, and are updated with a refresh token if there is one (`renewal.ts`). The provider can end sessions with
 * back-channel logout.
 */
import { randomUUID } from 'node:crypto'
import * as client from 'openid-client'
import { readForm } from '../../../../protocol/http/body.js'
import { empty, type Reply } from '../../../../protocol/http/reply.js'
import { type HttpRequest, siteUrl } from '../../../../protocol/http/request.js'
import { deadline } from '../../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { claimAt, textAt } from '../claims.js'
import { clientSecretExpiry, type Expiry } from '../expiry.js'
import { forwardingPage } from '../forwarding-page.js'
import { type LoginAttempt, LoginAttempts } from '../login-attempts.js'
import type { IdentityProvider, ProviderKind, ProviderParts, ProviderRoute } from '../provider.js'
import { sessionToLogOut } from '../provider-logout.js'
import { signIn } from '../sign-in.js'
import { OidcClient } from './client.js'
import { OidcGrants, ownSession } from './grants.js'
import { type Claims, completed, identityOf, personOf } from './identity.js'
import { OidcRenewal } from './renewal.js'
import { type OidcSettings, oidcSettings } from './settings.js'

export const oidc: ProviderKind<OidcSettings> = {
  kind: 'oidc',
  settings: oidcSettings,
  secrets: ['client_secret'],
  realm: ({ issuer, subject_claim }) => (subject_claim === 'sub' ? issuer : `${issuer} ${subject_claim}`),
  check: async (settings, parts) => {
    const provider = new OidcClient(settings, parts)
    const { jwks_uri } = (await provider.configuration()).serverMetadata()
    await parts.issuers.check({ issuer: settings.issuer, jwksUri: jwks_uri, allowHttp: settings.allow_http })
    await provider.checkSecret()
  },
  open: (key, settings, parts) => new OidcProvider(key, settings, parts),
}

const RENEWAL_DEADLINE_MS = 60_000
const LOGOUT_EVENT = 'http://schemas.openid.net/event/backchannel-logout'
/** Logout tokens are sent as soon as they are created. */
const LOGOUT_MAX_AGE_SECONDS = 300
/** Keycloak refuses request lines of more than 4,096 characters. A token with many groups is longer. */
const MAX_HINT_CHARACTERS = 3500
const OFFLINE = 'offline_access'
/** Errors with which providers reject the offline scope for this application. */
const OFFLINE_REFUSED = new Set(['provider_invalid_scope', 'provider_unauthorized_client', 'provider_invalid_request'])

class OidcProvider implements IdentityProvider {
  readonly routes: Readonly<Record<string, ProviderRoute>>
  readonly #key: string
  readonly #settings: OidcSettings
  readonly #parts: ProviderParts
  readonly #client: OidcClient
  readonly #trips: LoginAttempts
  readonly #grants: OidcGrants
  readonly #renewal: OidcRenewal
  /** Whether the provider issues refresh tokens only with the offline scope. Learned from a log-in without it. */
  #needsOffline = false

  constructor(key: string, settings: OidcSettings, parts: ProviderParts) {
    this.#key = key
    this.#settings = settings
    this.#parts = parts
    this.#client = new OidcClient(settings, parts)
    this.#trips = new LoginAttempts({ provider: key, ...parts })
    this.#grants = new OidcGrants(key, parts)
    this.#renewal = new OidcRenewal(key, settings, { ...parts, client: this.#client, grants: this.#grants })
    this.routes = {
      'GET start': (request) => this.#start(request),
      'GET callback': (request) => this.#callback(request),
      'GET logout': (request) => this.#logout(request),
      'POST backchannel': (request) => this.#backchannel(request),
    }
  }

  tick(): Promise<void> {
    return this.#renewal.run(deadline(RENEWAL_DEADLINE_MS))
  }

  async expiries(): Promise<Expiry[]> {
    return clientSecretExpiry(this.#settings)
  }

  /** `begun`: data kept from a log-in attempt that starts again. */
  async #start(
    request: HttpRequest,
    begun: Partial<LoginAttempt> = { isOffline: this.#needsOffline || undefined },
  ): Promise<Reply> {
    const configuration = await this.#client.configuration()
    const { trip, setCookie } = this.#trips.begin(request, begun)
    const scopes = new Set([...this.#settings.scopes, ...(trip.isOffline ? [OFFLINE] : [])])
    const location = client.buildAuthorizationUrl(configuration, {
      redirect_uri: trip.redirectUri,
      scope: [...scopes].join(' '),
      state: trip.state,
      nonce: trip.nonce,
      code_challenge: await client.calculatePKCECodeChallenge(trip.verifier),
      code_challenge_method: 'S256',
    })
    return empty(303, { location: location.href, 'set-cookie': setCookie, 'cache-control': 'no-store' })
  }

  async #callback(request: HttpRequest): Promise<Reply> {
    const trip = await this.#trips.end(request)
    const { next, isOffline } = trip
    const tokens = await this.#exchanged(trip, request).catch((error) => {
      if (isOffline && error instanceof RegistryError && OFFLINE_REFUSED.has(error.code)) return undefined
      throw error
    })
    if (!tokens) return this.#start(request, { next, isOffline: false })
    if (tokens.refresh_token === undefined && isOffline === undefined && (await this.#offersOffline())) {
      this.#needsOffline = true
      return this.#start(request, { next, isOffline: true })
    }
    const claims = tokens.claims() as Claims | undefined
    const subject = claims && textAt(claims, 'sub')
    if (!claims || !subject) throw new RegistryError('invalid', 'The provider does not say who you are')
    if (claims.azp !== undefined && claims.azp !== this.#settings.client_id)
      throw new RegistryError('invalid', 'The ID token was issued for another application', { code: 'provider_answer' })
    const person = personOf(claims, this.#settings)
    const all = await completed(claims, subject, tokens.access_token, this.#client, this.#settings)
    const session = textAt(claims, 'sid') || ownSession(randomUUID())
    const reply = await signIn(this.#parts, identityOf(this.#key, person, all, this.#settings), request, next, session)
    const { refresh_token: refreshToken, id_token: idToken } = tokens
    const waitMs = this.#renewal.waitMs(tokens)
    await this.#grants.add({ session, subject, person }, { refreshToken, idToken, waitMs })
    return reply
  }

  #exchanged(trip: LoginAttempt, { query }: HttpRequest): ReturnType<typeof client.authorizationCodeGrant> {
    return this.#client.ask((configuration) =>
      client.authorizationCodeGrant(configuration, new URL(`${trip.redirectUri}?${query}`), {
        pkceCodeVerifier: trip.verifier,
        expectedState: trip.state,
        expectedNonce: trip.nonce,
        idTokenExpected: true,
      }),
    )
  }

  /**
   * Whether the provider supports the offline scope, judging by its discovery document, and the settings leave the choice
   * open.
   */
  async #offersOffline(): Promise<boolean> {
    const { scopes, refresh_minutes } = this.#settings
    if (refresh_minutes === 0 || scopes.includes(OFFLINE)) return false
    return (await this.#client.configuration()).serverMetadata().scopes_supported?.includes(OFFLINE) === true
  }

  /**
   * RP-Initiated Logout 1.0: after the session here has ended, ends the provider's session too. Without the ID token, some
   * providers ask the user to confirm, and Okta refuses.
   */
  async #logout(request: HttpRequest): Promise<Reply> {
    const back = `${siteUrl(request)}/admin/login`
    const configuration = await this.#client.configuration()
    if (configuration.serverMetadata().end_session_endpoint === undefined) return forwardingPage(back)
    const session = sessionToLogOut(this.#parts, this.#key, request)
    const hint = session === undefined ? undefined : await this.#grants.idToken(session)
    const named = hint !== undefined && hint.length <= MAX_HINT_CHARACTERS ? { id_token_hint: hint } : {}
    return forwardingPage(client.buildEndSessionUrl(configuration, { ...named, post_logout_redirect_uri: back }).href)
  }

  /** Back-Channel Logout 1.0, section 2.6. Invalid logout tokens are answered with 400. */
  async #backchannel(request: HttpRequest): Promise<Reply> {
    const form = await readForm(request)
    try {
      await this.#endAs(form.get('logout_token') ?? '')
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind !== 'unauthenticated') throw error
      throw new RegistryError('invalid', error.message, { code: error.code, cause: error })
    }
    return empty(200, { 'cache-control': 'no-store' })
  }

  async #endAs(token: string): Promise<void> {
    const { issuer, client_id, allow_http } = this.#settings
    const { jwks_uri } = (await this.#client.configuration()).serverMetadata()
    const claims: Claims = await this.#parts.issuers.verify(
      token,
      { issuer, jwksUri: jwks_uri, allowHttp: allow_http },
      { audiences: [client_id], maxAgeSeconds: LOGOUT_MAX_AGE_SECONDS, requiredClaims: ['jti'] },
    )
    const [subject, session] = [textAt(claims, 'sub'), textAt(claims, 'sid')]
    const events = claimAt(claims, 'events')
    const isLogout = typeof events === 'object' && events !== null && Object.hasOwn(events, LOGOUT_EVENT)
    if (!isLogout || claims.nonce !== undefined || (subject === '' && session === ''))
      throw new RegistryError('invalid', 'This is not a logout token', { code: 'token_invalid' })
    const untilMs = this.#parts.nowMs() + 2 * LOGOUT_MAX_AGE_SECONDS * 1000
    if (!(await this.#parts.once.use('logout', `${issuer}\0${textAt(claims, 'jti')}`, untilMs)))
      throw new RegistryError('invalid', 'This logout token was used before', { code: 'token_replayed' })
    await this.#end(subject, session)
  }

  /** Ends the one session that the provider names, or else all sessions of the subject. */
  async #end(subject: string, session: string): Promise<void> {
    if (session === '') {
      const ended = await this.#grants.endSubject(subject)
      const { subject_claim } = this.#settings
      const people = [...ended.map(({ person }) => person), ...(subject_claim === 'sub' ? [subject] : [])]
      for (const person of new Set(people)) await this.#renewal.endAll(person)
      return
    }
    const unnamed = subject === '' ? [] : await this.#grants.endSubject(subject, true)
    for (const grant of [...(await this.#grants.endSession(session)), ...unnamed]) await this.#renewal.endSession(grant)
  }
}
