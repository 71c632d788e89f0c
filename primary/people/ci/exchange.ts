/**
 * Exchanges a workload's token from its issuer for a short-lived access token (RFC 8693, trusted publishing). Keys are fetched
 * only from issuers that a trust rule names. Each token can be exchanged once, unless the rule allows reuse. Every exchange,
 * successful or refused, is recorded in the audit trail.
 */

import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type { TokenRecord } from '../../../protocol/contract/records/people.js'
import { existedAt } from '../../../protocol/registry/access/ownership.js'
import { scopesWithin } from '../../../protocol/registry/access/scope.js'
import { newToken } from '../../../protocol/registry/access/token.js'
import type { AuditEntry } from '../../../protocol/rest/api/serve.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Directory } from '../accounts/directory.js'
import { claimedIssuer, type IssuerKeys, LEEWAY_SECONDS } from '../identity/issuer-keys.js'
import type { OneTimeValues } from '../identity/one-time-values.js'
import { refusal, type TrustRule } from './rule.js'
import type { KeyedRule, TrustRules } from './rules.js'
import { workloadOf } from './workload.js'

export interface WorkloadExchangeOptions {
  rules: Pick<TrustRules, 'list'>
  issuers: IssuerKeys
  once: OneTimeValues
  directory: Directory
  audit: (entry: AuditEntry) => Promise<void>
  nowMs: () => number
}

export interface ExchangeRequest {
  token: string
  /** URL of this registry as the workload reaches it; the accepted audiences are derived from it. */
  origin: string
  remote: string
  requestId: string
  /** Restricts the exchange to this rule. */
  rule?: string | undefined
  /** Narrower scopes than the rule allows. */
  scopes?: string[] | undefined
}

export interface ExchangedToken {
  value: string
  token: TokenRecord
  expiresInSeconds: number
}

type Claims = Awaited<ReturnType<IssuerKeys['verify']>>

const REMEMBERED = 1000

export class WorkloadExchange {
  readonly #options: WorkloadExchangeOptions
  /** Access tokens already issued for reusable workload tokens. */
  readonly #issuedTokens = new LRUCache<string, ExchangedToken & { untilMs: number }>({ max: REMEMBERED })

  constructor(options: WorkloadExchangeOptions) {
    this.#options = options
  }

  /** Throws `unauthenticated` for an invalid token, and `forbidden` for one that no rule admits or that was already used. */
  async exchange(request: ExchangeRequest): Promise<ExchangedToken> {
    const issuer = claimedIssuer(request.token)
    const trusted = this.#options.rules
      .list()
      .filter(({ key, rule }) => rule.issuer === issuer && (request.rule === undefined || request.rule === key))
    const [first] = trusted
    if (!first) throw new RegistryError('unauthenticated', 'No trust rule names the issuer of this token')
    const { claims, admitted } = await this.#admitted(request, trusted)
    const who = admitted?.rule.account ?? first.rule.account
    try {
      const exchanged = await this.#issued(request, claims, admitted)
      await this.#record(request, claims, who, admitted?.key, 'ok')
      return exchanged
    } catch (error) {
      await this.#record(request, claims, who, admitted?.key, error instanceof RegistryError ? error.code : 'internal')
      throw error
    }
  }

  /** Verifies the token and finds the first rule that admits the workload. */
  async #admitted(
    request: ExchangeRequest,
    rules: KeyedRule[],
  ): Promise<{ claims: Claims; admitted: KeyedRule | undefined }> {
    let claims: Claims | undefined
    let fault: unknown
    for (const keyed of rules)
      try {
        claims = await this.#verify(request, keyed.rule)
        if (refusal(keyed.rule, claims) === undefined) return { claims, admitted: keyed }
      } catch (error) {
        fault = error
      }
    if (!claims) throw fault
    return { claims, admitted: undefined }
  }

  #verify({ token, origin }: ExchangeRequest, rule: TrustRule): Promise<Claims> {
    const { issuer, jwks_uri, jwks, allow_http } = rule
    return this.#options.issuers.verify(
      token,
      { issuer, jwksUri: jwks_uri, jwks, allowHttp: allow_http },
      {
        audiences: rule.audiences ?? audiencesOf(origin),
        maxAgeSeconds: rule.max_age_minutes * 60,
        requiredClaims: ['sub'],
      },
    )
  }

  async #issued(request: ExchangeRequest, claims: Claims, admitted: KeyedRule | undefined): Promise<ExchangedToken> {
    if (!admitted) throw new RegistryError('forbidden', 'No trust rule admits this workload', { code: 'not_trusted' })
    const { key, rule } = admitted
    const scopes = request.scopes ?? rule.scopes
    if (!scopesWithin(scopes, rule.scopes))
      throw new RegistryError('forbidden', 'The trust rule allows less than was requested', {
        code: 'scope_exceeded',
      })
    const id = createHash('sha256')
      .update(JSON.stringify([request.token, key, scopes]))
      .digest('hex')
    const before = rule.reusable ? this.#issuedTokens.get(id) : undefined
    const left = (before?.untilMs ?? 0) - this.#options.nowMs()
    if (before && left > rule.lifetime_minutes * 30_000 && this.#options.directory.token(before.token.id))
      return { ...before, expiresInSeconds: Math.floor(left / 1000) }
    if (!rule.reusable && !(await this.#isFirstUse(request.token, claims)))
      throw new RegistryError('forbidden', 'This token was exchanged before', { code: 'token_replayed' })
    const exchanged = await this.#token(admitted, scopes, claims)
    const untilMs = this.#options.nowMs() + exchanged.expiresInSeconds * 1000
    if (rule.reusable) this.#issuedTokens.set(id, { ...exchanged, untilMs })
    return exchanged
  }

  /** Tokens without an id are identified by their signed content, because one signature can be encoded in several ways. */
  #isFirstUse(token: string, { iss, jti, exp = 0 }: Claims): Promise<boolean> {
    const id = jti ?? token.slice(0, token.lastIndexOf('.'))
    return this.#options.once.use('workload', `${iss}\0${id}`, (exp + 2 * LEEWAY_SECONDS) * 1000)
  }

  #token({ key, rule, accountAt }: KeyedRule, scopes: string[], claims: Claims): Promise<ExchangedToken> {
    const { account, lifetime_minutes } = rule
    const { directory, nowMs } = this.#options
    return directory.turn.run(async () => {
      const user = directory.user(account)
      if (!user || user.disabled || user.admin)
        throw new RegistryError('forbidden', 'The account of the trust rule is missing, disabled, or an administrator')
      if (accountAt && !existedAt(user, accountAt))
        throw new RegistryError(
          'forbidden',
          'The account of the trust rule was removed; an administrator must save the rule again for the new one',
        )
      const { value, id, hash } = newToken()
      const now = nowMs()
      const token: TokenRecord = {
        id,
        hash,
        name: `trust rule ${key}`,
        user: account,
        scopes: [...new Set(scopes)],
        createdAt: new Date(now).toISOString(),
        expiresAt: new Date(now + lifetime_minutes * 60_000).toISOString(),
        use: 'exchanged',
        workload: workloadOf(claims),
      }
      await directory.commit([{ kind: 'access', subject: 'token', id, record: token }], account)
      return { value, token, expiresInSeconds: lifetime_minutes * 60 }
    })
  }

  #record(
    request: ExchangeRequest,
    claims: Claims,
    who: string,
    rule: string | undefined,
    outcome: string,
  ): Promise<void> {
    return this.#options.audit({
      who,
      action: 'workload.exchange',
      subject: String(claims.sub),
      outcome,
      requestId: request.requestId,
      remote: request.remote,
      detail: { issuer: String(claims.iss), rule: rule ?? null, jti: claims.jti ?? null },
    })
  }
}

/** The audiences that clients request from their CI system: the registry's URL, its host (PyPI), and npm's own form. */
function audiencesOf(origin: string): string[] {
  const { hostname } = new URL(origin)
  return [origin, hostname, `npm:${hostname}`]
}
