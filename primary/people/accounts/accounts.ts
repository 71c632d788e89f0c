/**
 * Accounts at the primary: users with passwords, sessions and API tokens. Records that nodes need for their decisions are
 * committed to the log. Data that must not leave the primary (password hashes, refresh tokens) stays in Postgres. Failed
 * attempts are slowed down, but an account is never locked for good.
 */

import { randomBytes } from 'node:crypto'
import type pg from 'pg'
import type { LoginStep } from '../../../admin/console-accounts.js'
import type { TokenRecord, UserRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Accounts, ClientBrowserLogins } from '../../../protocol/format/accounts.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import type { SecondFactorDemand, TokenLifetime } from '../../../protocol/process/settings.js'
import { loginName } from '../../../protocol/registry/access/imported.js'
import { hasScopes } from '../../../protocol/registry/access/ownership.js'
import type { PasswordVerifier } from '../../../protocol/registry/access/passwords.js'
import { isService } from '../../../protocol/registry/access/rule.js'
import { scopesAdminister } from '../../../protocol/registry/access/scope.js'
import { tokenHash, tokenId } from '../../../protocol/registry/access/token.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { BreachedPasswords } from './breached.js'
import { ConsoleLogin } from './console-login.js'
import { ConsoleSessions } from './console-sessions.js'
import { Directory } from './directory.js'
import { Groups } from './groups.js'
import { Passkeys } from './passkeys.js'
import { isPlausible, PasswordHashes } from './password.js'
import { PasswordLinks } from './password-links.js'
import { Projects } from './projects.js'
import { RecoveryCodes } from './recovery-codes.js'
import { Roles } from './roles.js'
import { SecondFactor } from './second-factor.js'
import { SecondFactorPolicy } from './second-factor-policy.js'
import { type Session, Sessions } from './sessions.js'
import { Throttle } from './throttle.js'
import { TokenLastUses } from './token-last-uses.js'
import { FOR_EVER, type MadeToken, type Rotation, type TokenDraft, Tokens } from './tokens.js'
import { Users } from './users.js'

export interface PrimaryAccountsOptions {
  declared: Pick<DeclaredState, 'forgetUser'>
  pool: pg.Pool
  ledger: Ledger
  metadata: Metadata
  /** Encrypts the secrets that must be readable again, such as those of second factors. */
  key: Uint8Array
  secondFactor?: SecondFactorDemand
  /** Default: tokens do not expire unless their creator chooses a lifetime. */
  tokens?: TokenLifetime
  breached?: BreachedPasswords
  /** Called when a client that sends a password with every request is let in or refused. `outcome` is `ok` or an error code. */
  onPassword?: (who: string, outcome: string, remote: string) => void
  hashes?: PasswordHashes
  /** Checks the password of an account that has none here. Returns the account that the password belongs to. */
  checkWithProviders?: (user: string, password: string) => Promise<UserRecord | undefined>
  exchange?: Accounts['exchange']
  nowMs?: () => number
  /** The machine's own clock, with which one-time codes must agree. Default: `nowMs`. */
  wallMs?: () => number
}

/** Manages the tokens of one service account. */
export interface ServiceAccountTokens {
  list(): TokenRecord[]
  create(principal: Principal, draft: TokenDraft): Promise<MadeToken>
  rotate(principal: Principal, id: string, rotation: Rotation): Promise<MadeToken>
  revoke(principal: Principal, id: string): Promise<boolean>
}

export const FIRST_ADMINISTRATOR = 'admin'
const LOGIN_TOKEN_DAYS = 90
const GENERATED_PASSWORD_BYTES = 15
/** A session is reused for another client only if it lasts at least this long. */
const SESSION_LEFT_MS = 20 * 60_000
const CONSOLE_IDLE_MS = 60 * 60_000
const CONSOLE_LONGEST_MS = 12 * 60 * 60_000

export class PrimaryAccounts implements Accounts, PasswordVerifier {
  readonly directory: Directory
  readonly users: Users
  readonly passwordLinks: PasswordLinks
  readonly groups: Groups
  readonly roles: Roles
  readonly projects: Projects
  readonly sessions: Sessions
  readonly consoleSessions: ConsoleSessions
  readonly secondFactorPolicy: SecondFactorPolicy
  readonly passkeys: Passkeys
  readonly consoleLogin: ConsoleLogin
  readonly exchange: Accounts['exchange']
  readonly lastUses: TokenLastUses
  readonly apiTokens: Tokens
  /** The lifetime of the token that a log-in command creates. */
  readonly loginDays: number
  readonly #throttle: Throttle
  readonly #hashes: PasswordHashes
  readonly #elsewhere: (user: string, password: string) => Promise<UserRecord | undefined>
  readonly #nowMs: () => number
  readonly #onPassword: NonNullable<PrimaryAccountsOptions['onPassword']>
  /**
   * Sessions of clients that exchange the password every time. The key is the user record itself, so a changed record gets a
   * new session.
   */
  readonly #exchanged = new WeakMap<UserRecord, { session: Session; untilMs: number }>()

  constructor(options: PrimaryAccountsOptions) {
    const { pool, ledger, metadata, hashes = new PasswordHashes(), nowMs = Date.now } = options
    this.directory = new Directory(metadata, ledger)
    this.sessions = new Sessions(pool, this.directory, nowMs)
    this.consoleSessions = new ConsoleSessions({
      pool,
      metadata,
      nowMs,
      idleMs: CONSOLE_IDLE_MS,
      longestMs: CONSOLE_LONGEST_MS,
    })
    const { directory, consoleSessions } = this
    const codes = new RecoveryCodes(pool)
    const factor = new SecondFactor(pool, options.key, codes, options.wallMs ?? nowMs)
    this.passkeys = new Passkeys({ pool, directory, console: consoleSessions, codes, key: options.key, nowMs })
    const { passkeys } = this
    const breached = options.breached ?? new BreachedPasswords()
    const parts = { pool, directory, sessions: this.sessions }
    this.users = new Users({ ...parts, hashes, breached, factor, declared: options.declared, nowMs })
    this.passwordLinks = new PasswordLinks(directory, this.users, options.key, nowMs)
    this.groups = new Groups(this.directory, nowMs)
    this.roles = new Roles(this.directory, nowMs)
    this.projects = new Projects(this.directory, this.users, nowMs)
    const demanded = options.secondFactor ?? 'optional'
    this.secondFactorPolicy = new SecondFactorPolicy({ factor, passkeys, demanded, directory, nowMs })
    this.consoleLogin = new ConsoleLogin(this.consoleSessions, this.secondFactorPolicy, this.directory)
    const lifetime = options.tokens ?? FOR_EVER
    this.loginDays = Math.min(LOGIN_TOKEN_DAYS, lifetime.mostDays ?? LOGIN_TOKEN_DAYS)
    this.apiTokens = new Tokens(this.directory, lifetime, nowMs)
    this.lastUses = new TokenLastUses(pool, this.directory)
    this.#throttle = new Throttle(nowMs)
    this.#hashes = hashes
    this.#elsewhere = options.checkWithProviders ?? noProvider
    this.exchange =
      options.exchange ?? (() => Promise.reject(new RegistryError('unsupported', 'This registry has no trust rules')))
    this.#onPassword = options.onPassword ?? (() => undefined)
    this.#nowMs = nowMs
  }

  /**
   * Creates the first administrator if there are no users. Returns the password if it was generated, so that it can be shown
   * once.
   */
  async createFirstAdministrator(password?: string): Promise<string | undefined> {
    if (this.directory.all('user').length > 0) return undefined
    const chosen = password || randomBytes(GENERATED_PASSWORD_BYTES).toString('base64url')
    await this.users.createFirst(FIRST_ADMINISTRATOR, chosen)
    return password ? undefined : chosen
  }

  /** See Passwords. Throws `forbidden` if the password is right but the account also needs a second factor. */
  async verify(user: string, password: string, remote = ''): Promise<boolean> {
    const record = await this.#identify(user, password, remote || undefined, this.#elsewhere)
    const right = record?.name === user
    const alone = !right || (await this.secondFactorPolicy.next(record)) === 'none'
    // Logs only existing names, because people sometimes type their password into the user name field.
    const who = this.directory.user(user)?.name ?? 'anonymous'
    this.#onPassword(who, right ? (alone ? 'ok' : 'token_needed') : 'login_failed', remote)
    if (alone) return right
    throw new RegistryError('forbidden', 'This account has a second factor: use an API token instead of the password', {
      code: 'token_needed',
    })
  }

  /** Checks the password stored here, and no identity provider. Throws `throttled` after too many failures. */
  async hasPassword(user: string, password: string, remote?: string): Promise<boolean> {
    return (await this.#identify(user, password, remote, noProvider)) !== undefined
  }

  /** Activates a second factor that the user has begun to set up. Returns its recovery codes. */
  confirmSecondFactor(user: UserRecord, code: string, remote: string): Promise<string[]> {
    return this.directory.turn.run(() => this.secondFactorPolicy.activate(user, code, remote))
  }

  /**
   * Logs a user in to the console, or returns the step that must follow the password. Throws `unauthenticated` and
   * `throttled`.
   */
  logInToConsole(user: string, password: string, request: HttpRequest, next: string): Promise<LoginStep> {
    return this.#checked(user, password, request.remote, (record) =>
      this.consoleLogin.afterPassword(record, request, next),
    )
  }

  /**
   * `code`: from the second factor, if there is one. If it is missing or wrong, the error's code is `second_factor_needed` or
   * `code_wrong`.
   */
  async signIn(user: string, password: string, remote?: string, code?: string): Promise<Session> {
    return this.#checked(user, password, remote, async (record) => {
      await this.secondFactorPolicy.demandCode(record, code, remote)
      return this.sessions.open(record)
    })
  }

  /** Checks the password of a user who is logged in, and the code if one is needed. Throws `unauthenticated`. */
  confirmPassword(user: string, password: string, remote: string, code?: string): Promise<void> {
    return this.#checked(user, password, remote, async (record) => {
      if (record.name !== user) throw wrongPassword()
      await this.secondFactorPolicy.demandCode(record, code, remote)
    })
  }

  /** Ends the principal's own session and the session of a refresh token. */
  signOut(principal: Principal, refreshToken: string | undefined): Promise<void> {
    return this.sessions.close(principal.token?.use === 'session' ? principal.token.id : undefined, refreshToken)
  }

  /** Ends all sessions of a user. API tokens stay valid. */
  endSessions(user: string): Promise<void> {
    return this.directory.turn.run(async () => {
      const ended = await this.sessions.closeAll(user)
      if (ended.length > 0) await this.directory.commit(ended, user)
    })
  }

  async login(user: string, password: string, tokenName: string, remote?: string): Promise<string> {
    const record = await this.#checked(user, password, remote, async (checked) => {
      await this.secondFactorPolicy.demandCode(checked, undefined, remote)
      return checked
    })
    const principal = { name: record.name, user: record, token: undefined }
    return (await this.createToken(principal, { name: tokenName, scopes: ['*'], expiresInDays: this.loginDays })).value
  }

  /** See Accounts. */
  async session(principal: Principal): Promise<{ value: string; expiresInSeconds: number }> {
    const { user, token } = principal
    if (!user || token) throw new RegistryError('unauthenticated', 'A session is opened with a password')
    return this.directory.turn.run(async () => {
      if (this.directory.user(user.name) !== user)
        throw new RegistryError('unauthenticated', 'The account has changed; try again')
      const known = this.#exchanged.get(user)
      const now = this.#nowMs()
      if (known && known.untilMs - now > SESSION_LEFT_MS && this.directory.token(tokenIdOf(known.session)))
        return { value: known.session.accessToken, expiresInSeconds: Math.floor((known.untilMs - now) / 1000) }
      const session = await this.sessions.open(user)
      this.#exchanged.set(user, { session, untilMs: now + session.expiresIn * 1000 })
      return { value: session.accessToken, expiresInSeconds: session.expiresIn }
    })
  }

  createToken(principal: Principal, draft: TokenDraft): Promise<MadeToken> {
    return this.apiTokens.create(principal, draft)
  }

  /** Creates a token that does not expire, for programs on this machine. */
  createPermanentToken(user: UserRecord, name: string): Promise<MadeToken> {
    const principal = { name: user.name, user, token: undefined }
    return this.apiTokens.create(principal, { name, scopes: ['*'] }, user, FOR_EVER)
  }

  /** Manages a service account's tokens on behalf of `principal`, who creates, rotates and revokes them like their own. */
  tokensFor(owner: UserRecord): ServiceAccountTokens {
    return {
      list: () => this.apiTokens.list(owner.name),
      create: (principal, draft) => this.apiTokens.create(principal, draft, owner),
      rotate: (principal, id, rotation) => this.apiTokens.rotate(principal, id, rotation, owner.name),
      revoke: (principal, id) => this.apiTokens.revoke(principal, id, false, owner.name),
    }
  }

  /** Replaces a token's value. */
  rotateToken(principal: Principal, id: string, rotation: Rotation): Promise<MadeToken> {
    return this.apiTokens.rotate(principal, id, rotation)
  }

  revokeToken(principal: Principal, idOrValue: string): Promise<boolean> {
    const { user, token } = principal
    const administrator = user?.admin === true && (token === undefined || scopesAdminister(token.scopes))
    return this.apiTokens.revoke(principal, idOrValue, administrator)
  }

  /** Scopes name repositories, so a restricted token sees only tokens that can do no more than itself. */
  tokens(principal: Principal): TokenRecord[] {
    const all = principal.user ? this.apiTokens.list(principal.user.name) : []
    return all.filter(({ scopes }) => hasScopes(principal, scopes))
  }

  /** The same accounts, with attempts counted for a client address. */
  at(remote: string, browserLogins?: ClientBrowserLogins): Accounts {
    return {
      browserLogins,
      login: (user, password, tokenName) => this.login(user, password, tokenName, remote),
      createToken: (principal, draft) => this.createToken(principal, draft),
      revokeToken: (principal, idOrValue) => this.revokeToken(principal, idOrValue),
      tokens: (principal) => this.tokens(principal),
      session: (principal) => this.session(principal),
      exchange: this.exchange,
    }
  }

  /** Removes expired sessions. */
  async sweep(): Promise<number> {
    await this.consoleSessions.sweep()
    await this.lastUses.sweep()
    return this.sessions.sweep()
  }

  /** Runs `use` exclusively, and only if the user record has not changed since the password was checked. */
  async #checked<T>(
    name: string,
    password: string,
    remote: string | undefined,
    use: (user: UserRecord) => Promise<T>,
  ): Promise<T> {
    const identified = await this.#identify(name, password, remote, this.#elsewhere)
    return this.directory.turn.run(async () => {
      const user = identified && this.directory.user(identified.name)
      // The password may have been changed, or the user disabled, while the old password was being checked.
      if (!user || user.disabled || user !== identified) throw wrongPassword()
      return use(user)
    })
  }

  /**
   * Returns the account that the password belongs to, as it was when the check began. The password is checked here if the
   * account has one, otherwise with the identity providers.
   */
  async #identify(
    typed: string,
    password: string,
    remote: string | undefined,
    elsewhere: (user: string, password: string) => Promise<UserRecord | undefined>,
  ): Promise<UserRecord | undefined> {
    if (!isPlausible(password)) return undefined
    const name = loginName(typed, (lower) => this.directory.user(lower))
    // Comes before the attempt is counted: a client that must retry because the server is busy has not failed.
    this.#hashes.refuseWhenFull()
    const succeeded = this.#throttle.attempt(name, remote)
    const before = this.directory.user(name)
    const right = await this.users.hasPassword(name, password)
    const user = right === undefined ? await elsewhere(name, password) : right ? before : undefined
    // Service accounts log in only with tokens.
    if (user && isService(user)) return undefined
    if (user) succeeded()
    return user
  }
}

async function noProvider(): Promise<undefined> {}

function wrongPassword(): RegistryError {
  return new RegistryError('unauthenticated', 'User name or password is wrong', { code: 'login_failed' })
}

function tokenIdOf({ accessToken }: Session): string {
  return tokenId(tokenHash(accessToken))
}
