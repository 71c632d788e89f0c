/**
 * Passkeys (WebAuthn level 3) for accounts whose password is stored here. A passkey replaces the password and, because the
 * authenticator verifies the person, the second factor too. Only public keys are stored. A passkey belongs to one host name,
 * and to one account: a later account of the same name cannot use it.
 */
import { createHmac } from 'node:crypto'
import { isIP } from 'node:net'
import type { AuthenticationResponseJSON, RegistrationResponseJSON } from '@simplewebauthn/server'
import type pg from 'pg'
import { z } from 'zod'
import type { PasskeyCard } from '../../../admin/console-accounts.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { Reply } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import { seal, unseal } from '../../database/sealing.js'
import { OneTimeValues } from '../identity/one-time-values.js'
import type { ConsoleSessions } from './console-sessions.js'
import type { Directory } from './directory.js'
import type { RecoveryCodes } from './recovery-codes.js'

export interface PasskeysParts {
  pool: Pick<pg.Pool, 'query'>
  directory: Directory
  console: ConsoleSessions
  codes: RecoveryCodes
  /** Encrypts challenges. */
  key: Uint8Array
  nowMs: () => number
}

interface Row {
  id: string
  user_name: string
  public_key: Buffer
  counter: string
  name: string
  created_at: Date
  used_at: Date | null
}

/** The log-in method that is stored with a session opened by a passkey. */
/** Loaded when the first passkey is used: it takes a quarter of the time in which a primary starts. */
const webauthn = () => import('@simplewebauthn/server')
const BY_PASSKEY = 'passkey'
const CHALLENGE_MS = 5 * 60_000
const MAX_PASSKEYS = 20
const NAME_CHARACTERS = 60
/** Maximum length of a response, in characters. */
const MAX_RESPONSE = 16_384

const responseShape = z.looseObject({
  id: z.string().min(1).max(1400),
  response: z.looseObject({ clientDataJSON: z.string(), userHandle: z.string().optional() }),
})
type Answer = z.output<typeof responseShape>

interface Challenge {
  challenge: string
  untilMs: number
}

export class Passkeys {
  readonly #parts: PasskeysParts
  readonly #once: OneTimeValues

  constructor(parts: PasskeysParts) {
    this.#parts = parts
    this.#once = new OneTimeValues(parts.pool)
  }

  async has(user: string): Promise<boolean> {
    const { rows } = await this.#parts.pool.query({
      name: 'passkey_of',
      text: 'select 1 from passkey where user_name = $1 limit 1',
      values: [user],
    })
    return rows.length > 0
  }

  /** Sorted by creation time. */
  async list(user: string): Promise<PasskeyCard[]> {
    const { rows } = await this.#parts.pool.query<Row>(
      'select * from passkey where user_name = $1 order by created_at, id',
      [user],
    )
    return rows.map(({ id, name, created_at, used_at }) => ({
      id,
      name,
      createdAt: created_at.toISOString(),
      usedAt: used_at?.toISOString(),
    }))
  }

  /**
   * Options for registering a passkey in a browser. Throws `conflict` when the user has too many, and `forbidden` when the
   * password is not stored here.
   */
  async registrationOptions(user: UserRecord, origin: string): Promise<object> {
    const rpID = siteOf(origin)
    const known = await this.#demandRoom(user.name)
    return (await webauthn()).generateRegistrationOptions({
      rpName: 'Cairn',
      rpID,
      userName: user.name,
      userID: new Uint8Array(this.#handle(user)),
      challenge: this.#challenge(registrationPurpose(user)),
      timeout: CHALLENGE_MS,
      attestationType: 'none',
      authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
      excludeCredentials: known.map(({ id }) => ({ id })),
    })
  }

  /**
   * Registers the passkey that the browser created. `response` is JSON text. Returns recovery codes, shown only once, if the
   * user had none. Throws `unauthenticated` for a response without a recent challenge from here.
   */
  add({ name: user }: UserRecord, origin: string, response: string, name: string): Promise<string[] | undefined> {
    return this.#parts.directory.turn.run(async () => {
      const { directory, pool, codes } = this.#parts
      const account = directory.user(user)
      if (!account) throw refused()
      await this.#demandRoom(user)
      const given = parsed(response)
      const issued = this.#issuedChallenge(given, registrationPurpose(account))
      const { verifyRegistrationResponse } = await webauthn()
      const { registrationInfo: made } = await verifyRegistrationResponse({
        response: given as unknown as RegistrationResponseJSON,
        expectedChallenge: issued.challenge,
        expectedOrigin: origin,
        expectedRPID: siteOf(origin),
      }).catch(refuse)
      if (!made || !(await this.#firstUse(issued))) throw refused()
      const { id, publicKey, counter } = made.credential
      const { rowCount } = await pool.query(
        `insert into passkey (id, user_name, public_key, counter, name, created_at) values ($1, $2, $3, $4, $5, $6)
         on conflict do nothing`,
        [id, user, Buffer.from(publicKey), counter, shortened(name), this.#now()],
      )
      if (rowCount === 0) throw refused()
      await directory.touch(account)
      return (await codes.has(user)) ? undefined : codes.renew(user)
    })
  }

  /** Options for logging in with any passkey. */
  async loginOptions(origin: string): Promise<object> {
    return (await webauthn()).generateAuthenticationOptions({
      rpID: siteOf(origin),
      challenge: this.#challenge(LOGIN_PURPOSE),
      timeout: CHALLENGE_MS,
      userVerification: 'required',
    })
  }

  /** The user whose passkey the response claims to be from; undefined if the passkey is unknown. */
  async claimedUser(response: string): Promise<string | undefined> {
    const { data } = responseShape.safeParse(jsonOf(response))
    return data && (await this.#row(data.id))?.user_name
  }

  /** Logs in the owner of the passkey. Throws `unauthenticated`, always with the same message. */
  logIn(request: HttpRequest, response: string, next: string): Promise<Reply> {
    return this.#parts.directory.turn.run(async () => {
      const { id, user } = await this.#use(request.origin, response)
      return this.#parts.console.open(user, request, { method: BY_PASSKEY, next, providerSession: id })
    })
  }

  /** Throws `unauthenticated` unless the response comes from a passkey of this user. */
  confirm(name: string, origin: string, response: string): Promise<void> {
    return this.#parts.directory.turn.run(async () => {
      const { user } = await this.#use(origin, response)
      if (user.name !== name) throw refused()
    })
  }

  /** Also ends the sessions that the passkey opened. Returns false if the user has no such passkey. */
  remove(user: string, id: string): Promise<boolean> {
    return this.#parts.directory.turn.run(async () => {
      const { pool, directory, console, codes } = this.#parts
      const { rowCount } = await pool.query('delete from passkey where user_name = $1 and id = $2', [user, id])
      if (rowCount !== 1) return false
      await console.endOpenedBy(user, { method: BY_PASSKEY, providerSession: id })
      await codes.dropUnneeded(user)
      const account = directory.user(user)
      if (account) await directory.touch(account)
      return true
    })
  }

  /** Whether the password is kept here. A user who logs in elsewhere may be blocked there, so a passkey here must not let them in. */
  async hasPassword(user: string): Promise<boolean> {
    const { rows } = await this.#parts.pool.query('select 1 from password where user_name = $1', [user])
    return rows.length > 0
  }

  async #use(origin: string, response: string): Promise<{ id: string; user: UserRecord }> {
    const given = parsed(response)
    const row = await this.#row(given.id)
    const user = row && this.#parts.directory.user(row.user_name)
    if (!row || !user || given.response.userHandle !== this.#handle(user).toString('base64url')) throw refused()
    const issued = this.#issuedChallenge(given, LOGIN_PURPOSE)
    const { verifyAuthenticationResponse } = await webauthn()
    const { verified, authenticationInfo: used } = await verifyAuthenticationResponse({
      response: given as unknown as AuthenticationResponseJSON,
      expectedChallenge: issued.challenge,
      expectedOrigin: origin,
      expectedRPID: siteOf(origin),
      // The counter is compared in the update below, so that of two simultaneous uses only one can succeed.
      credential: { id: row.id, publicKey: new Uint8Array(row.public_key), counter: 0 },
    }).catch(refuse)
    if (!verified || !(await this.#firstUse(issued)) || !(await this.hasPassword(user.name))) throw refused()
    const { rowCount } = await this.#parts.pool.query(
      'update passkey set counter = $2, used_at = $3 where id = $1 and (counter < $2 or (counter = 0 and $2 = 0))',
      [row.id, used.newCounter, this.#now()],
    )
    if (rowCount !== 1) throw refused('passkey_copied')
    return { id: row.id, user }
  }

  async #row(id: string): Promise<Row | undefined> {
    const { rows } = await this.#parts.pool.query<Row>('select * from passkey where id = $1', [id])
    return rows[0]
  }

  async #demandRoom(user: string): Promise<PasskeyCard[]> {
    if (!(await this.hasPassword(user)))
      throw new RegistryError(
        'forbidden',
        'This account logs in through an identity provider, which also manages its passkeys',
      )
    const known = await this.list(user)
    if (known.length >= MAX_PASSKEYS)
      throw new RegistryError('conflict', `You have ${MAX_PASSKEYS} passkeys; remove one first`)
    return known
  }

  /** The identifier that authenticators store for the account. It does not reveal the user name. */
  #handle({ name, createdAt }: UserRecord): Buffer {
    return createHmac('sha256', this.#parts.key).update(`passkey user\0${name}\0${createdAt}`).digest()
  }

  #challenge(purpose: string): Uint8Array<ArrayBuffer> {
    const { key, nowMs } = this.#parts
    return new Uint8Array(seal(key, purpose, String(nowMs() + CHALLENGE_MS)))
  }

  /** Decrypts the challenge in a response. Throws unless it was issued here, for this purpose, and has not expired. */
  #issuedChallenge({ response }: Answer, purpose: string): Challenge {
    try {
      const { challenge } = JSON.parse(String(Buffer.from(response.clientDataJSON, 'base64url'))) as {
        challenge: string
      }
      const untilMs = Number(unseal(this.#parts.key, purpose, Buffer.from(challenge, 'base64url')))
      if (untilMs > this.#parts.nowMs()) return { challenge, untilMs }
    } catch {
      // The response is not JSON, or the challenge was not issued here.
    }
    throw refused()
  }

  #firstUse({ challenge, untilMs }: Challenge): Promise<boolean> {
    return this.#once.use(BY_PASSKEY, challenge, untilMs)
  }

  #now(): string {
    return new Date(this.#parts.nowMs()).toISOString()
  }
}

const LOGIN_PURPOSE = 'passkey/use'

function registrationPurpose({ name }: UserRecord): string {
  return `passkey/new/${name}`
}

/** The relying party id. Throws `invalid` where browsers offer no passkeys: for IP addresses, and for hosts without https. */
function siteOf(origin: string): string {
  const { protocol, hostname } = new URL(origin)
  const named = isIP(hostname.replace(/^\[|\]$/g, '')) === 0
  if (named && (protocol === 'https:' || hostname === 'localhost')) return hostname
  throw new RegistryError('invalid', 'Passkeys need https and a host name (CAIRN_PUBLIC_URLS)', { code: 'insecure' })
}

function parsed(response: string): Answer {
  const { data } = responseShape.safeParse(jsonOf(response))
  if (!data) throw refused()
  return data
}

function jsonOf(text: string): unknown {
  return text.length > MAX_RESPONSE ? undefined : jsonIn(text)
}

function shortened(name: string): string {
  return (
    name
      .replace(/\p{Cc}/gu, '')
      .trim()
      .slice(0, NAME_CHARACTERS) || 'passkey'
  )
}

/** Hides the library's reason for rejecting a response. */
function refuse(): never {
  throw refused()
}

function refused(code = 'passkey_refused'): RegistryError {
  return new RegistryError('unauthenticated', 'The passkey was not accepted', { code })
}
