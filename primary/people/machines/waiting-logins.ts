/**
 * Log-ins that wait for their users, as in the device flow of OAuth (RFC 8628). The machine keeps a secret and shows a short code. Whoever
 * types that code into the console decides, and the machine then collects the decision once. They are kept in memory for some minutes, so
 * after a restart the machine has to ask again.
 */
import { randomBytes, randomInt } from 'node:crypto'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Throttle } from '../accounts/throttle.js'
import type { MachineDraft } from './machines.js'

export interface LoginRequest {
  machine: MachineDraft
  /** `login` if the command asks. A package client names its format, and is offered only repositories of that. */
  role: 'login' | 'client'
  format?: string
  remote: string
  asksEverything: boolean
  publishes: readonly string[]
}

export interface LoginApproval {
  person: Principal
  scopes: string[]
  publishes: string[]
}

export interface PendingLogin extends LoginRequest {
  code: string
  secret: string
  createdMs: number
  decision?: LoginApproval | 'denied'
}

export const WAIT_SECONDS = 900

/** Without vowels, codes spell no words, and no letter looks like a digit. Eight of these letters have 34 bits. */
const LETTERS = 'BCDFGHJKLMNPQRSTVWXZ'
const SECRET_BYTES = 32
const MOST_WAITING = 10_000

export class WaitingLogins {
  readonly #nowMs: () => number
  readonly #guesses: Throttle
  /** By their secrets, the oldest first. */
  readonly #logins = new Map<string, PendingLogin>()
  readonly #byCode = new Map<string, PendingLogin>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
    this.#guesses = new Throttle(nowMs)
  }

  add(request: LoginRequest): PendingLogin {
    this.#makeRoom()
    let code = newCode()
    while (this.#byCode.get(code)) code = newCode()
    const login = {
      ...request,
      code,
      secret: randomBytes(SECRET_BYTES).toString('base64url'),
      createdMs: this.#nowMs(),
    }
    this.#logins.set(login.secret, login)
    this.#byCode.set(code, login)
    return login
  }

  /** The undecided log-in with a code as somebody has typed it. Throws `missing`, and `throttled` after too many wrong codes. */
  find(typed: string, user: string): PendingLogin {
    const succeeded = this.#guesses.attempt(user, user)
    const login = this.#byCode.get(grouped(typed.toUpperCase().replace(/[^A-Z0-9]/g, '')))
    if (!login || login.decision || this.#hasExpired(login))
      throw new RegistryError('missing', 'No machine waits with this code; it may be mistyped, used or expired')
    succeeded()
    return login
  }

  /** Returns undefined while the user has not decided. Throws `forbidden` if the log-in was denied, has expired or was collected. */
  collect(secret: string, role: LoginRequest['role']): (PendingLogin & { decision: LoginApproval }) | undefined {
    const login = this.#logins.get(secret)
    if (login?.role !== role || this.#hasExpired(login))
      throw new RegistryError('forbidden', 'The code has expired; log in again', { code: 'expired_token' })
    const { decision } = login
    if (!decision) return undefined
    this.#remove(login)
    if (decision === 'denied')
      throw new RegistryError('forbidden', 'The log-in was denied in the browser', { code: 'access_denied' })
    return { ...login, decision }
  }

  #remove({ secret, code }: PendingLogin): void {
    this.#logins.delete(secret)
    this.#byCode.delete(code)
  }

  #hasExpired({ createdMs }: PendingLogin): boolean {
    return Math.abs(this.#nowMs() - createdMs) >= WAIT_SECONDS * 1000
  }

  /** Anybody may ask, so a flood must not keep others out: the address with the most log-ins loses the older half of them. */
  #makeRoom(): void {
    for (const login of this.#logins.values()) {
      if (!this.#hasExpired(login)) break
      this.#remove(login)
    }
    if (this.#logins.size < MOST_WAITING) return
    const byAddress = new Map<string, PendingLogin[]>()
    let most: PendingLogin[] = []
    for (const login of this.#logins.values()) {
      const others = byAddress.get(login.remote) ?? []
      byAddress.set(login.remote, others)
      if (others.push(login) > most.length) most = others
    }
    for (const login of most.slice(0, Math.ceil(most.length / 2))) this.#remove(login)
  }
}

function newCode(): string {
  return grouped(Array.from({ length: 8 }, () => LETTERS[randomInt(LETTERS.length)]).join(''))
}

function grouped(letters: string): string {
  return `${letters.slice(0, 4)}-${letters.slice(4)}`
}
