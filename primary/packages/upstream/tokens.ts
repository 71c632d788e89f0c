/**
 * Requests to upstreams that demand a token for each package (the token flow of Docker's registries). A 401 names a realm, and the realm
 * gives out a token for the repository's credentials, or for an anonymous client. Tokens are remembered until they expire, and are sent
 * only to the host that demanded them.
 *
 * The realm may be at another host, as it is for the largest registries; credential-recipients.ts decides whether the credentials are sent
 * there. A realm counts only if the upstream's own address named it, not a host that it redirects to, and never over http if the upstream
 * is reached over https. The client's guard, redirects and budgets apply here too.
 *
 * If the realm gives out no token for a package, or the token does not suffice, the caller gets the 401 reply.
 */

import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import type { Guard } from '../../network/guard.js'
import { quotaOf } from './budget.js'
import type { UpstreamClient, UpstreamReply } from './client.js'
import { mayHaveCredentials } from './credential-recipients.js'
import { invalidReply, readDocument } from './document.js'
import { REFUSALS, requireCredentialsAccepted, requireFound } from './reply.js'
import type { TurnClaim } from './turns.js'

export interface TokenGetOptions {
  /** Scope of the repository that sends the request. */
  scope: string
  /** The package that the token is for. */
  subject: string
  headers: Record<string, string>
  /** An Authorization value for the URL's own origin. */
  authorization: string | undefined
  /** This and the rest are options of the client (`UpstreamGetOptions`). */
  own?: Record<string, string> | undefined
  spare?: boolean
  claim?: TurnClaim | undefined
  method?: 'HEAD' | 'PUT' | undefined
  quota?: string
  upstream?: string | undefined
}

interface Challenge {
  /** The registry that demands a token. */
  upstream: URL
  realm: URL
  /** Query parameters for the realm: `service`, and each `scope`. */
  query: URLSearchParams
}

interface Token {
  value: string
  untilMs: number
}

const REMEMBERED = 10_000
const MAX_ANSWER_BYTES = 64 * 1024
/** The specification's default. */
const LIFETIME_SECONDS = 60
/** Share of a token's lifetime after which a new one is requested, so that it does not expire on its way. */
const MARGIN = 0.9

export class UpstreamTokens {
  readonly #client: Pick<UpstreamClient, 'get'>
  readonly #guard: Pick<Guard, 'names'>
  readonly #nowMs: () => number
  /** The last challenge, by repository, origin and subject. */
  readonly #challenges = lru<Challenge>(REMEMBERED)
  readonly #tokens = lru<Promise<Token | undefined>>(REMEMBERED)

  constructor(client: Pick<UpstreamClient, 'get'>, guard: Pick<Guard, 'names'>, nowMs: () => number) {
    this.#client = client
    this.#guard = guard
    this.#nowMs = nowMs
  }

  /** Like `get` of the client, and answers one demand for a token. Throws `upstream` when the repository's credentials are refused. */
  async get(url: URL, options: TokenGetOptions): Promise<UpstreamReply> {
    const place = `${options.scope}\0${url.origin}\0${options.subject}`
    try {
      return await this.#get(url, options, place)
    } catch (error) {
      // The realm may have moved: the next request goes out without a token, so that the upstream names its realm again.
      this.#challenges.delete(place)
      throw error
    }
  }

  async #get(url: URL, options: TokenGetOptions, place: string): Promise<UpstreamReply> {
    const before = this.#challenges.get(place)
    const key = before && keyOf(before, options)
    const used = key === undefined ? undefined : this.#tokens.get(key)
    const reply = await this.#send(url, options, before)
    const challenge = reply.status === 401 && reply.url.origin === url.origin ? challengeOf(reply) : undefined
    if (!challenge) return before ? reply : requireCredentialsAccepted(reply, url, options)
    reply.cancel()
    // Another request may have fetched a new token in the meantime; that one stays.
    if (key !== undefined && this.#tokens.get(key) === used) this.#tokens.delete(key)
    this.#challenges.set(place, challenge)
    return (await this.#token(challenge, options)) === undefined ? reply : this.#send(url, options, challenge)
  }

  async #send(url: URL, options: TokenGetOptions, challenge: Challenge | undefined): Promise<UpstreamReply> {
    const { scope: _, subject: _s, authorization, ...more } = options
    const token = challenge && (await this.#token(challenge, options))
    const bearer = token === undefined ? authorization : `Bearer ${token}`
    return this.#client.get(url, { ...more, authorization: bearer })
  }

  /** undefined: the realm gives out no token for this package. */
  async #token(challenge: Challenge, options: TokenGetOptions): Promise<string | undefined> {
    const key = keyOf(challenge, options)
    for (let known = this.#tokens.get(key); known; known = this.#tokens.get(key)) {
      const token = await known
      if (token && token.untilMs > this.#nowMs()) return token.value
      if (this.#tokens.get(key) === known) this.#tokens.delete(key)
    }
    const fetched = this.#fetch(challenge, options)
    this.#tokens.set(key, fetched)
    fetched.catch(() => this.#tokens.delete(key))
    return (await fetched)?.value
  }

  async #fetch({ upstream, realm, query }: Challenge, options: TokenGetOptions): Promise<Token | undefined> {
    const { authorization } = options
    if (authorization !== undefined && !mayHaveCredentials(upstream, realm, this.#guard))
      throw new RegistryError(
        'upstream',
        `The upstream ${upstream.host} wants its credentials sent to ${realm.origin}; an administrator can allow an https server in CAIRN_UPSTREAM_ALLOW`,
        { code: 'token_server' },
      )
    const url = new URL(realm)
    for (const [name, value] of query) url.searchParams.append(name, value)
    const headers = { accept: 'application/json', 'accept-encoding': 'identity' }
    const quota = quotaOf('tokens', { authorization })
    const answer = await this.#client.get(url, { headers, authorization, quota, upstream: options.upstream })
    const reply = requireCredentialsAccepted(answer, url, { authorization })
    // Some realms call a request without a scope malformed, although the challenge of /v2/ names none.
    if (REFUSALS.has(reply.status) || (reply.status === 400 && !query.has('scope'))) {
      reply.cancel()
      return undefined
    }
    requireFound(reply)
    const token = parseToken(await readDocument(reply, MAX_ANSWER_BYTES))
    if (!token) throw invalidReply(reply.url, 'no token')
    return { value: token.value, untilMs: this.#nowMs() + token.seconds * MARGIN * 1000 }
  }
}

/** Key of the token cache. It holds credentials, since each has its own tokens, and never leaves this process. */
function keyOf({ realm, query }: Challenge, { scope, authorization = '' }: TokenGetOptions): string {
  return [scope, realm.href, query.toString(), authorization].join('\0')
}

/** Parses WWW-Authenticate: Bearer realm="…",service="…",scope="… …". undefined: another scheme. Throws `upstream` for an unsafe realm. */
function challengeOf({ url, headers }: UpstreamReply): Challenge | undefined {
  const [, fields = ''] = /(?:^|,)\s*Bearer\s+(.*)/is.exec(headers.get('www-authenticate') ?? '') ?? []
  const found = new Map<string, string>()
  for (const [, name = '', quoted, bare] of fields.matchAll(/(?<![a-z_])([a-z_]+)=(?:"([^"]*)"|([^\s",]+))/gi)) {
    const field = name.toLowerCase()
    if (!found.has(field)) found.set(field, quoted ?? bare ?? '')
  }
  const text = found.get('realm') ?? ''
  const realm = /^https?:\/\//i.test(text) && URL.canParse(text) ? new URL(text) : undefined
  if (!realm) return undefined
  if (realm.username !== '' || realm.password !== '' || (url.protocol === 'https:' && realm.protocol === 'http:'))
    throw new RegistryError('upstream', `The upstream ${url.host} wants a token from where nothing is sent to`)
  const query = new URLSearchParams()
  const service = found.get('service')
  if (service !== undefined) query.set('service', service)
  for (const scope of (found.get('scope') ?? '').split(' ')) if (scope !== '') query.append('scope', scope)
  return { upstream: url, realm, query }
}

function parseToken(document: Uint8Array): { value: string; seconds: number } | undefined {
  let answer: unknown
  try {
    answer = JSON.parse(Buffer.from(document).toString('utf8'))
  } catch {
    return undefined
  }
  const fields = (typeof answer === 'object' && answer !== null ? answer : {}) as Record<string, unknown>
  const value = fields.token ?? fields.access_token
  if (typeof value !== 'string' || !/^[\x21-\x7e]{1,32768}$/.test(value)) return undefined
  const { expires_in: lasts } = fields
  return { value, seconds: typeof lasts === 'number' && lasts > 0 ? lasts : LIFETIME_SECONDS }
}
