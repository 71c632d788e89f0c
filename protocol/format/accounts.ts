/** What the routes of formats may do with accounts: log in, and create, exchange and revoke tokens. */

import type { TokenRecord } from '../contract/records/people.js'
import type { Principal } from '../contract/records/principal.js'
import type { HttpRequest } from '../http/request.js'

/** Accounts, as the log-in routes of formats need them. Only the primary writes accounts; a node forwards these requests. */
export interface Accounts {
  /** Checks a password and returns a new token's text. Throws `unauthenticated`. */
  login(user: string, password: string, tokenName: string): Promise<string>
  /** `sentWith`: a token that came with the user's password. The new token is revoked with the machine of that one. */
  createToken(
    principal: Principal,
    draft: { name: string; scopes: string[]; expiresInDays?: number; sentWith?: TokenRecord | undefined },
  ): Promise<{ value: string; token: TokenRecord }>
  revokeToken(principal: Principal, idOrValue: string): Promise<boolean>
  /**
   * A short-lived token for a user who sent a password, for protocols that exchange one for the other. Returns the same token until it is
   * close to expiry, so that frequent requests cost nothing.
   */
  session(principal: Principal): Promise<{ value: string; expiresInSeconds: number }>
  /**
   * Exchanges a workload's token from a trusted issuer for a short-lived token. `seen`: the request that brought it. Throws
   * `unauthenticated` and `forbidden`.
   */
  exchange(
    token: string,
    seen: Pick<HttpRequest, 'origin' | 'remote' | 'id'>,
  ): Promise<{ value: string; expiresInSeconds: number }>
  /** API tokens of the principal's user, without their values. */
  tokens(principal: Principal): TokenRecord[]
  /** Only the primary has this. */
  readonly browserLogins?: ClientBrowserLogins | undefined
}

/** A package client shows a code, which its user types into the console. The client's token can read, and publish where the user allows it. */
export interface ClientBrowserLogins {
  /** Throws `invalid` if the console takes no log-ins, because it has no https. */
  begin(request: HttpRequest, client: AskingClient): BegunLogin
  /** The token's text, or undefined while the user has not decided. Throws `forbidden` if the log-in was denied or has expired. */
  collect(secret: string, request: HttpRequest): Promise<string | undefined>
}

export interface AskingClient {
  program: string
  format: string
  hostname?: string | undefined
  /** The token that the client has had so far. The new one is revoked with the machine of that one. */
  sentWith?: TokenRecord | undefined
}

export interface BegunLogin {
  /** The page at which the user types `code`. */
  pageUrl: string
  code: string
  /** Only the client knows this, and asks with it for its token. */
  secret: string
  expiresInSeconds: number
  /** The pause between such questions. */
  intervalSeconds: number
}
