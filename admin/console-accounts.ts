/** The console's port to the accounts: who the visitor is, and how to log in and out. */

import type { Principal } from '../protocol/contract/records/principal.js'
import type { Reply } from '../protocol/http/reply.js'
import type { HttpRequest } from '../protocol/http/request.js'

/** The visitor of a page and the session in use. `session` is undefined for a visitor who has not logged in. */
export interface Visitor {
  readonly principal: Principal
  readonly session: { readonly id: string; readonly csrf: string } | undefined
}

/** An identity provider that the log-in page offers; its link leads to `/admin/login/{key}`. */
export interface LoginProvider {
  key: string
  name: string
}

export interface SessionCard {
  id: string
  method: string
  /** ISO 8601. */
  createdAt: string
  seenAt: string
  remote: string
  agent: string
}

/** A new authenticator secret. It takes effect once the user has confirmed it with a code. */
export interface NewFactor {
  /** Base32, for typing it in by hand. */
  secret: string
  /** An `otpauth://` URL for authenticator apps. */
  uri: string
}

export interface PasskeyCard {
  id: string
  name: string
  /** ISO 8601. */
  createdAt: string
  usedAt: string | undefined
}

/** How visitors can show again who they are: here, or at the identity provider that logged them in. */
export type ConfirmationWays = { code: boolean; passkey: boolean } | { provider: LoginProvider | undefined }

/** What a visitor gives as proof: the password, with a code if there is a second factor, or a passkey's response as JSON text. */
export interface Proof {
  password: string | undefined
  code: string | undefined
  passkey: string | undefined
}

/**
 * Result of the first log-in step: a session, or the ticket for the second factor, with a new secret if the user must set one
 * up first.
 */
export type LoginStep = OpenedSession | { ticket: string; enrol?: NewFactor }
export interface OpenedSession {
  reply: Reply
  codes?: string[]
}

export interface ConsoleAccounts {
  /** Finds the session of a request that no person made, so that an open page does not keep the session alive. */
  revisit(request: HttpRequest): Promise<Visitor | undefined>
  /**
   * Handles the redirects of a log-in through an identity provider, below `/admin/login/`. Returns undefined for any other
   * path. Throws an error whose message is shown on the log-in page.
   */
  providerLogin(request: HttpRequest): Promise<Reply> | undefined
  providers(): LoginProvider[]
  /**
   * Checks the password. The reply sets the session cookie and redirects to `next`. Throws an error whose message is shown on
   * the log-in page.
   */
  logIn(credentials: { username: string; password: string }, request: HttpRequest, next: string): Promise<LoginStep>
  /** Completes the log-in that `ticket` stands for with a code. */
  confirmLogin(ticket: string, code: string, request: HttpRequest): Promise<OpenedSession>
  logOut(request: HttpRequest, visitor: Visitor): Promise<Reply>
  /** Throws unless the request comes from a page that was rendered for the visitor's session. */
  demandOwn(request: HttpRequest, visitor: Visitor, token: string | undefined): void
  /**
   * Guards actions whose effect outlasts the session. Throws `forbidden` unless the visitor logged in within the last ten
   * minutes.
   */
  demandFresh(visitor: Visitor): Promise<void>
  confirmationWays(visitor: Visitor): Promise<ConfirmationWays>
  /** Makes the visitor's session as fresh as after a log-in. Throws `unauthenticated` for a wrong proof. */
  confirm(request: HttpRequest, visitor: Visitor, proof: Proof): Promise<void>
  /** The user that a password link is for. Throws `forbidden` if it is not valid. */
  userOfLink(ticket: string): Promise<string>
  /** Returns the user's name. */
  setPasswordByLink(request: HttpRequest, ticket: string, password: string): Promise<string>
  /** Whether the user's password is kept here, and not by an identity provider. */
  hasPassword(user: string): Promise<boolean>
  sessions(user: string): Promise<SessionCard[]>
  hasSecondFactor(user: string): Promise<boolean>
  beginSecondFactor(request: HttpRequest, visitor: Visitor): Promise<NewFactor>
  /** Returns recovery codes, which are shown only once. */
  confirmSecondFactor(request: HttpRequest, visitor: Visitor, code: string): Promise<string[]>
  removeSecondFactor(request: HttpRequest, visitor: Visitor, code: string): Promise<void>
  passkeys(user: string): Promise<PasskeyCard[]>
  /** Returns the WebAuthn options as JSON: for using a passkey, or, with a visitor, for registering one. */
  passkeyOptions(request: HttpRequest, visitor: Visitor | undefined): Promise<object>
  /**
   * `response`: the browser's WebAuthn response as JSON text. Returns recovery codes, shown only once, if the user had none.
   */
  addPasskey(request: HttpRequest, visitor: Visitor, response: string, name: string): Promise<string[] | undefined>
  /** Returns false if the user has no such passkey. */
  removePasskey(request: HttpRequest, visitor: Visitor, id: string): Promise<boolean>
  /** Replies as `enter` does. */
  logInByPasskey(request: HttpRequest, response: string, next: string): Promise<Reply>
  /** Returns false if the user has no such session. */
  endSession(request: HttpRequest, visitor: Visitor, id: string): Promise<boolean>
}
