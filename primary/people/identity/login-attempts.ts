/**
 * A log-in that passes through a provider's page. Its state is kept in an encrypted cookie of the browser that started it, is
 * valid for ten minutes, and can be used once. It cannot be completed by another browser or through another provider.
 */
import { randomBytes } from 'node:crypto'
import { cookieOf } from '../../../protocol/http/cookie.js'
import { safeRedirectPath } from '../../../protocol/http/origin.js'
import { type HttpRequest, siteUrl } from '../../../protocol/http/request.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isSameSecret } from '../../../protocol/runtime/same-secret.js'
import { seal, unseal } from '../../database/sealing.js'
import type { OneTimeValues } from './one-time-values.js'

export interface LoginAttempt {
  state: string
  nonce: string
  /** PKCE code verifier (RFC 7636). */
  verifier: string
  /** The redirect URI that was sent to the provider. */
  redirectUri: string
  /** The path on this origin to open after the log-in. */
  next: string
  /** Whether this attempt asks for the offline scope, which a provider may refuse (`oidc/provider.ts`). */
  isOffline?: boolean | undefined
}

export interface LoginAttemptsOptions {
  /** Key of the provider. */
  provider: string
  key: Uint8Array
  once: OneTimeValues
  nowMs: () => number
  /** Whether the provider's page posts a form back here. Browsers then omit cookies with SameSite=Lax. */
  posted?: boolean
}

const LIFETIME_MS = 10 * 60_000
const SECRET_BYTES = 32
const MAX_NEXT_CHARACTERS = 1024

export class LoginAttempts {
  readonly #options: LoginAttemptsOptions

  constructor(options: LoginAttemptsOptions) {
    this.#options = options
  }

  /** `setCookie` must be sent with the reply that redirects to the provider. */
  begin(
    request: HttpRequest,
    { next = new URLSearchParams(request.query).get('next') ?? '/', isOffline }: Partial<LoginAttempt> = {},
  ): { trip: LoginAttempt; setCookie: string } {
    const { provider, key, nowMs } = this.#options
    const trip: LoginAttempt = {
      state: secret(),
      nonce: secret(),
      verifier: secret(),
      redirectUri: `${siteUrl(request)}/admin/login/${provider}/callback`,
      next: next.length > MAX_NEXT_CHARACTERS ? '/' : safeRedirectPath(next, request.origin),
      isOffline,
    }
    const kept = JSON.stringify({ ...trip, untilMs: nowMs() + LIFETIME_MS })
    const value = seal(key, this.#scope(), kept).toString('base64url')
    const attributes = `Path=/; Max-Age=${LIFETIME_MS / 1000}; HttpOnly${this.#sameSite(request)}`
    return { trip, setCookie: `${this.#cookie(request)}=${value}; ${attributes}` }
  }

  /** Throws `invalid` unless this browser started the log-in recently and has not completed it yet. */
  async end(request: HttpRequest): Promise<LoginAttempt> {
    const trip = this.current(request)
    const states = new URLSearchParams(request.query).getAll('state')
    if (!trip || states.length !== 1 || !isSameSecret(trip.state, states[0] ?? '')) throw notBegun()
    if (!(await this.complete(trip))) throw notBegun()
    return trip
  }

  /** The log-in that this browser started recently, completed or not. */
  current(request: HttpRequest): LoginAttempt | undefined {
    const kept = this.#kept(request)
    return kept && kept.untilMs >= this.#options.nowMs() ? kept : undefined
  }

  /** Returns false if the log-in was already completed. */
  complete({ state }: LoginAttempt): Promise<boolean> {
    const { once, nowMs } = this.#options
    return once.use('login', state, nowMs() + LIFETIME_MS)
  }

  #kept(request: HttpRequest): (LoginAttempt & { untilMs: number }) | undefined {
    const value = cookieOf(request.headers.get('cookie'), this.#cookie(request))
    if (value === undefined) return undefined
    try {
      return JSON.parse(unseal(this.#options.key, this.#scope(), Buffer.from(value, 'base64url')))
    } catch {
      return undefined
    }
  }

  #cookie({ origin }: HttpRequest): string {
    return `${origin.startsWith('https:') ? '__Host-' : ''}cairn-login-${this.#options.provider}`
  }

  /**
   * Lax is enough if the provider's page redirects here. SameSite=None needs https, and plain http is used only on this
   * machine.
   */
  #sameSite({ origin }: HttpRequest): string {
    const secure = origin.startsWith('https:')
    if (this.#options.posted) return secure ? '; SameSite=None; Secure' : ''
    return `; SameSite=Lax${secure ? '; Secure' : ''}`
  }

  #scope(): string {
    return `login/${this.#options.provider}`
  }
}

function secret(): string {
  return randomBytes(SECRET_BYTES).toString('base64url')
}

function notBegun(): RegistryError {
  return new RegistryError('invalid', 'This log-in was not started in this browser, or has expired; start again', {
    code: 'login_state',
  })
}
