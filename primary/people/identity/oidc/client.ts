/**
 * The OpenID client of one provider. The discovery document is fetched on first use and then hourly; the old one is kept while
 * the provider is unreachable. The issuer and all signatures are verified, even for tokens received directly from the
 * provider.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import * as client from 'openid-client'
import { z } from 'zod'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { OidcSettings } from './settings.js'

const FRESH_MS = 3_600_000
const TIMEOUT_SECONDS = 10

/** Errors for a wrong client ID or secret: that of the standard, Keycloak's and GitHub's. */
const CLIENT_REFUSED = new Set(['invalid_client', 'unauthorized_client', 'incorrect_client_credentials'])

type Keep = (refreshToken: string) => Promise<void>
const rotation = z.object({ refresh_token: z.string().min(1) })

export class OidcClient {
  readonly #settings: OidcSettings
  readonly #fetch: typeof fetch
  readonly #nowMs: () => number
  readonly #keeping = new AsyncLocalStorage<Keep>()
  #known: { configuration: client.Configuration; atMs: number } | undefined

  constructor(settings: OidcSettings, parts: { fetch: typeof fetch; nowMs: () => number }) {
    this.#settings = settings
    this.#fetch = async (url, options) => {
      const reply = await parts.fetch(url, options)
      const keep = this.#keeping.getStore()
      const { data } = rotation.safeParse(
        keep &&
          (await reply
            .clone()
            .json()
            .catch(() => undefined)),
      )
      if (data) await keep?.(data.refresh_token)
      return reply
    }
    this.#nowMs = parts.nowMs
  }

  async configuration(): Promise<client.Configuration> {
    const known = this.#known
    if (known && this.#nowMs() - known.atMs < FRESH_MS) return known.configuration
    try {
      const configuration = await discover(this.#settings, this.#fetch)
      this.#known = { configuration, atMs: this.#nowMs() }
      return configuration
    } catch (error) {
      if (known) return known.configuration
      throw explained(error, this.#settings.issuer)
    }
  }

  /**
   * A provider may accept each refresh token only once. The next token is therefore passed to `keep` before the rest of the
   * answer is verified, since that can fail, for example when the provider's keys cannot be fetched.
   */
  refresh(refreshToken: string, keep: Keep): ReturnType<typeof client.refreshTokenGrant> {
    return this.#keeping.run(keep, () =>
      this.ask((configuration) => client.refreshTokenGrant(configuration, refreshToken)),
    )
  }

  /**
   * Throws `invalid` if the provider rejects the client ID or secret. Exchanges a code that was never issued: providers check
   * the client first, and then refuse the code.
   */
  async checkSecret(): Promise<void> {
    const made = { code: 'connection-test', redirect_uri: this.#settings.issuer }
    try {
      await this.ask((configuration) => client.genericGrantRequest(configuration, 'authorization_code', made))
    } catch (error) {
      if (!(error instanceof RegistryError) || CLIENT_REFUSED.has(error.code.replace(/^provider_/, ''))) throw error
    }
  }

  /** Throws the provider's or the library's error as `unavailable`, `upstream` or `invalid`. */
  async ask<T>(use: (configuration: client.Configuration) => Promise<T>): Promise<T> {
    const configuration = await this.configuration()
    try {
      return await use(configuration)
    } catch (error) {
      throw explained(error, this.#settings.issuer)
    }
  }
}

async function discover(settings: OidcSettings, fetcher: typeof fetch): Promise<client.Configuration> {
  const { issuer, client_id, client_secret, token_auth, allow_http } = settings
  const authentication =
    client_secret === undefined
      ? client.None()
      : token_auth === 'post'
        ? client.ClientSecretPost(client_secret)
        : client.ClientSecretBasic(client_secret)
  if (!issuer.startsWith('https:') && !allow_http)
    throw new RegistryError('invalid', `The issuer ${issuer} must begin with https://`)
  const configuration = await client
    .discovery(new URL(issuer), client_id, undefined, authentication, {
      // The library's own option type is narrower in a way that does not matter here.
      [client.customFetch]: (url, options) => fetcher(url, options as RequestInit),
      execute: allow_http
        ? [client.enableNonRepudiationChecks, client.allowInsecureRequests]
        : [client.enableNonRepudiationChecks],
      timeout: TIMEOUT_SECONDS,
    })
    .catch((error) => {
      throw undiscovered(error, issuer)
    })
  const { issuer: own, authorization_endpoint = '' } = configuration.serverMetadata()
  if (own !== issuer) throw otherIssuer(issuer, own)
  if (!authorization_endpoint.startsWith('https:') && !(allow_http && authorization_endpoint.startsWith('http:')))
    throw new RegistryError('invalid', `${issuer} has no secure authorization endpoint`)
  return configuration
}

const otherDocument = z.object({ body: z.object({ issuer: z.string().max(512) }) })

/** Names the mistakes that administrators make most often when they enter an issuer. */
function undiscovered(error: unknown, issuer: string): unknown {
  if (!(error instanceof client.ClientError)) return error
  const { data } = otherDocument.safeParse(error.cause)
  if (data) return otherIssuer(issuer, data.body.issuer)
  if (!(error.cause instanceof Response)) return error
  const sentence = `There is no OpenID provider at ${issuer}: its discovery document is answered with ${error.cause.status}`
  return new RegistryError('invalid', sentence, { code: 'provider_answer', cause: error })
}

function otherIssuer(issuer: string, own: string): RegistryError {
  return new RegistryError('invalid', `The provider at ${issuer} calls itself ${own}: enter that as the issuer`, {
    code: 'provider_answer',
  })
}

/** Converts errors of the library, the guard or the limits into a `RegistryError`. */
export function explained(error: unknown, issuer: string): unknown {
  for (let cause = error; cause instanceof Error; cause = cause.cause) if (cause instanceof RegistryError) return cause
  const host = new URL(issuer).host
  const refusal = refusalOf(error)
  if (refusal !== undefined) {
    const code = word(refusal)
    const reason = CLIENT_REFUSED.has(code) ? `does not accept the client ID and secret (${code})` : `refused: ${code}`
    return new RegistryError('invalid', `The identity provider ${host} ${reason}`, {
      code: `provider_${code}`,
      cause: error,
    })
  }
  if (error instanceof client.ClientError && error.code === 'OAUTH_JWT_TIMESTAMP_CHECK_FAILED')
    return new RegistryError('invalid', `The clocks of the identity provider ${host} and of this registry differ`, {
      code: 'provider_clock',
      cause: error,
    })
  if (error instanceof client.ClientError || error instanceof TypeError)
    return new RegistryError('invalid', `The answer of the identity provider ${host} is invalid: ${error.message}`, {
      code: 'provider_answer',
      cause: error,
    })
  return error
}

/** The OAuth error code with which the provider answered. A challenge without one refuses the client (RFC 6749, section 5.2). */
function refusalOf(error: unknown): string | undefined {
  if (error instanceof client.ResponseBodyError || error instanceof client.AuthorizationResponseError)
    return error.error
  if (!(error instanceof client.WWWAuthenticateChallengeError)) return undefined
  return error.cause.find(({ parameters }) => parameters.error !== undefined)?.parameters.error ?? 'invalid_client'
}

/** An OAuth error code, which comes from outside and may be anything. */
function word(code: string): string {
  return /^[a-z_]{1,64}$/.test(code) ? code : 'error'
}
