/**
 * Console sessions: a cookie that only the browser knows, with its hash in Postgres. Every log-in ends in `open`, which always
 * creates a new value, so that a cookie planted by someone else is never used. A session ends when it is idle or old, and
 * together with the user's other sessions.
 */

import { createHash, randomBytes } from 'node:crypto'
import type pg from 'pg'
import type { Visitor } from '../../../admin/console-accounts.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { cookieOf } from '../../../protocol/http/cookie.js'
import { isLocalOrigin, safeRedirectPath } from '../../../protocol/http/origin.js'
import { empty, type Reply } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { refuseCrossSite } from '../../../protocol/registry/access/refusal.js'
import { isService } from '../../../protocol/registry/access/rule.js'
import { tokenId } from '../../../protocol/registry/access/token.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isSameSecret } from '../../../protocol/runtime/same-secret.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { CLOCK_TOLERANCE_MS } from '../../database/log/clock.js'

export interface ConsoleSessionsOptions {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'access'>
  nowMs: () => number
  /** Sessions end after this time without a request made by a person. */
  idleMs: number
  /** Maximum lifetime of a session, even an active one. */
  longestMs: number
}

export interface SessionOpening {
  /** How the user logged in: `password`, `passkey`, or a provider's key. */
  method: string
  /** The path to open next. Anything but a path on this origin leads to `/`. */
  next?: string | undefined
  /** The provider's id for its own session, or the id of the passkey. */
  providerSession?: string | undefined
}

/** How a session was opened. */
export type SessionOrigin = Pick<SessionOpening, 'method' | 'providerSession'>

export interface ConsoleSession {
  id: string
  user: string
  method: string
  /** ISO 8601. */
  createdAt: string
  seenAt: string
  remote: string
  agent: string
}

interface Row {
  id: string
  hash: string
  user_name: string
  method: string
  created_at: Date
  seen_at: Date
  remote: string
  agent: string
}

const COOKIE_BYTES = 32
const SHAPE = /^[A-Za-z0-9_-]{43}$/
const AGENT_CHARACTERS = 200
/** Precision with which the last use is recorded. */
const SEEN_MS = 60_000
const FRESH_MS = 10 * 60_000

export class ConsoleSessions {
  readonly #options: ConsoleSessionsOptions
  /** The gate remembers its rules for each principal. With a new one, every page would make a rule for every repository. */
  readonly #principals = new WeakMap<UserRecord, Principal>()

  constructor(options: ConsoleSessionsOptions) {
    this.#options = options
  }

  /**
   * Opens a session for a user who has just been authenticated, and redirects to `next`. Ends the browser's previous session.
   * Throws `forbidden` if the cookie could be intercepted, and `unauthenticated` for a disabled user or a service account.
   */
  async open(
    user: UserRecord,
    request: HttpRequest,
    { method, next, providerSession }: SessionOpening,
  ): Promise<Reply> {
    const { name, attributes } = cookieFor(request.origin)
    const account = this.#options.metadata.access('user', user.name)
    if (account?.disabled !== false || isService(account))
      throw new RegistryError('unauthenticated', 'This account cannot log in', { code: 'login_failed' })
    await this.#forget(cookieOf(request.headers.get('cookie'), name))
    const value = randomBytes(COOKIE_BYTES).toString('base64url')
    const hash = sha256(value)
    const now = new Date(this.#options.nowMs()).toISOString()
    const agent = (request.headers.get('user-agent') ?? '').slice(0, AGENT_CHARACTERS)
    await this.#options.pool.query(
      `insert into console_session (id, hash, user_name, method, created_at, seen_at, remote, agent, provider_session)
       values ($1, $2, $3, $4, $5, $5, $6, $7, $8)`,
      [tokenId(hash), hash, user.name, method, now, request.remote, agent, providerSession ?? null],
    )
    return empty(303, {
      location: safeRedirectPath(next ?? '/', request.origin),
      'cache-control': 'no-store',
      'set-cookie': `${name}=${value}; ${attributes}`,
    })
  }

  /** Finds the session of a request's cookie. `byPerson`: a person made the request, so the session is not idle. */
  async find(request: HttpRequest, byPerson: boolean): Promise<Visitor | undefined> {
    const value = cookieOf(request.headers.get('cookie'), cookieName(request.origin))
    if (value === undefined || !SHAPE.test(value)) return undefined
    const row = await this.#row(value)
    const user = row && this.#options.metadata.access('user', row.user_name)
    if (!row || !user || user.disabled) return undefined
    const now = this.#options.nowMs()
    if (byPerson && now - row.seen_at.getTime() >= SEEN_MS)
      await this.#options.pool.query('update console_session set seen_at = $2 where id = $1', [
        row.id,
        new Date(now).toISOString(),
      ])
    const principal = this.#principals.get(user) ?? { name: user.name, user, token: undefined }
    this.#principals.set(user, principal)
    return { principal, session: { id: row.id, csrf: csrfOf(value) } }
  }

  /**
   * Throws `forbidden` unless the request comes from a page on this origin that was rendered for this session. `token`: the
   * CSRF token from the form.
   */
  demandOwn(request: HttpRequest, { session }: Visitor, token: string | undefined): void {
    refuseCrossSite(request)
    if (!session?.csrf || !isSameSecret(session.csrf, token ?? request.headers.get('x-csrf-token') ?? ''))
      throw new RegistryError('forbidden', 'This form does not belong to your session; reload the page', {
        code: 'csrf',
      })
  }

  /**
   * Guards actions whose effect outlasts the session. Throws `forbidden` unless the visitor logged in within the last ten
   * minutes.
   */
  async demandFresh({ principal, session }: Visitor): Promise<void> {
    const since = new Date(this.#options.nowMs() - FRESH_MS).toISOString()
    const { rows } = await this.#options.pool.query(
      'select 1 from console_session where user_name = $1 and id = $2 and created_at > $3',
      [principal.name, session?.id, since],
    )
    if (rows.length === 0)
      throw new RegistryError(
        'forbidden',
        'This needs a log-in within the last ten minutes; log out and log in again',
        {
          code: 'session_old',
        },
      )
  }

  /** Lets a session begin anew, after its user has shown again who they are. */
  async renew({ principal, session }: Visitor): Promise<void> {
    const now = new Date(this.#options.nowMs()).toISOString()
    await this.#options.pool.query('update console_session set created_at = $3 where user_name = $1 and id = $2', [
      principal.name,
      session?.id,
      now,
    ])
  }

  /** Newest first. */
  async list(user: string): Promise<ConsoleSession[]> {
    const { rows } = await this.#options.pool.query<Row>(
      'select * from console_session where user_name = $1 and created_at > $2 and seen_at > $3 order by created_at desc, id',
      [user, ...this.#limits()],
    )
    return rows.map((row) => ({
      id: row.id,
      user: row.user_name,
      method: row.method,
      createdAt: row.created_at.toISOString(),
      seenAt: row.seen_at.toISOString(),
      remote: row.remote,
      agent: row.agent,
    }))
  }

  /** How one of the user's sessions was opened. */
  async originOf(user: string, id: string): Promise<SessionOrigin | undefined> {
    const { rows } = await this.#options.pool.query<{ method: string; provider_session: string | null }>(
      'select method, provider_session from console_session where user_name = $1 and id = $2',
      [user, id],
    )
    return rows[0] && { method: rows[0].method, providerSession: rows[0].provider_session ?? undefined }
  }

  /** Sessions that a provider opened, with the provider's session ids. */
  async openedByProvider(method: string): Promise<{ user: string; providerSession: string }[]> {
    const { rows } = await this.#options.pool.query<{ user_name: string; provider_session: string }>(
      'select user_name, provider_session from console_session where method = $1 and provider_session is not null',
      [method],
    )
    return rows.map((row) => ({ user: row.user_name, providerSession: row.provider_session }))
  }

  /** Returns false if the user has no such session. */
  async end(user: string, id: string): Promise<boolean> {
    const { rowCount } = await this.#options.pool.query(
      'delete from console_session where user_name = $1 and id = $2',
      [user, id],
    )
    return rowCount === 1
  }

  /** Ends all sessions opened by one passkey or one provider session, including those whose origin is not recorded. */
  async endOpenedBy(user: string, { method, providerSession }: SessionOrigin): Promise<void> {
    await this.#options.pool.query(
      'delete from console_session where user_name = $1 and method = $2 and coalesce(provider_session, $3) = $3',
      [user, method, providerSession],
    )
  }

  /** Ends the session of the request and deletes the cookie. */
  async logOut(request: HttpRequest): Promise<Reply> {
    const name = cookieName(request.origin)
    await this.#forget(cookieOf(request.headers.get('cookie'), name))
    const attributes = name === SECURE_NAME ? SECURE : PLAIN
    return empty(303, {
      location: '/admin/login',
      'cache-control': 'no-store',
      'set-cookie': `${name}=; Max-Age=0; ${attributes}`,
    })
  }

  /** Removes expired sessions, and those that were used while the clock was ahead, which would not expire in time. */
  async sweep(): Promise<void> {
    const future = new Date(this.#options.nowMs() + CLOCK_TOLERANCE_MS).toISOString()
    await this.#options.pool.query(
      'delete from console_session where created_at <= $1 or seen_at <= $2 or seen_at > $3',
      [...this.#limits(), future],
    )
  }

  async #row(value: string): Promise<Row | undefined> {
    const hash = sha256(value)
    const { rows } = await this.#options.pool.query<Row>({
      name: 'console_session',
      text: 'select * from console_session where id = $1 and created_at > $2 and seen_at > $3',
      values: [tokenId(hash), ...this.#limits()],
    })
    return rows[0]?.hash === hash ? rows[0] : undefined
  }

  async #forget(value: string | undefined): Promise<void> {
    if (value === undefined) return
    await this.#options.pool.query('delete from console_session where hash = $1', [sha256(value)])
  }

  #limits(): [created: string, seen: string] {
    const { nowMs, idleMs, longestMs } = this.#options
    const now = nowMs()
    return [new Date(now - longestMs).toISOString(), new Date(now - idleMs).toISOString()]
  }
}

const SECURE_NAME = '__Host-cairn'
const PLAIN_NAME = 'cairn'
// Lax, because identity providers redirect back here from their own site.
const PLAIN = 'Path=/; HttpOnly; SameSite=Lax'
const SECURE = `${PLAIN}; Secure`

/** The only place that decides how the cookie is set. Browsers reject secure cookies sent over plain http. */
function cookieFor(origin: string): { name: string; attributes: string } {
  if (origin.startsWith('https:')) return { name: SECURE_NAME, attributes: SECURE }
  if (!isLocalOrigin(origin))
    throw new RegistryError(
      'forbidden',
      'Logging in to the console needs https (CAIRN_TLS_CERT, or CAIRN_PUBLIC_URLS behind a proxy), except on this machine itself',
      { code: 'insecure' },
    )
  return { name: PLAIN_NAME, attributes: PLAIN }
}

function cookieName(origin: string): string {
  return origin.startsWith('https:') ? SECURE_NAME : PLAIN_NAME
}

/** Derived from the cookie, which no other page can read, without revealing it. */
function csrfOf(value: string): string {
  return createHash('sha256').update(`csrf\0${value}`).digest('base64url')
}
