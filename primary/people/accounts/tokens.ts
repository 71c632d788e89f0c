/**
 * API tokens. A token's text is shown once and stored nowhere. A token cannot create one with more rights or a longer life
 * than its own. Rotating a token creates a successor with the same rights; the old token stays valid for a while, so that its
 * users can switch. What is made with the token of a machine belongs to that machine (../machines/).
 */
import { randomUUID } from 'node:crypto'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { TokenMachine, TokenRecord, UserRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { TokenLifetime } from '../../../protocol/process/settings.js'
import { isScope, scopesWithin } from '../../../protocol/registry/access/scope.js'
import { isTokenText, newToken, tokenHash, tokenId } from '../../../protocol/registry/access/token.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Directory, dropToken, putToken } from './directory.js'

export interface TokenDraft {
  name: string
  scopes: string[]
  /** null: does not expire; undefined: the system default. */
  expiresInDays?: number | null | undefined
  /** The token that was sent beside the password on which the principal rests. The new token belongs to its machine. */
  sentWith?: TokenRecord | undefined
}

export interface Rotation {
  /** How long the old value remains valid. */
  overlapMinutes: number
  /** undefined: the lifetime of the old token. */
  expiresInDays?: number | null | undefined
}

export interface MadeToken {
  value: string
  token: TokenRecord
}

/** What the maker of a token decides. */
type TokenFields = Pick<TokenRecord, 'name' | 'user' | 'scopes'> & { machine?: TokenMachine | undefined }

export const MAX_TOKEN_DAYS = 3650
export const MAX_OVERLAP_MINUTES = 43_200
/** The lifetime of tokens that the system creates and manages itself. */
export const FOR_EVER: TokenLifetime = { days: null, mostDays: undefined }
const MAX_TOKENS = 1000
const MAX_SCOPES = 50
const MAX_NAME_CHARACTERS = 100
const MINUTE_MS = 60_000
const DAY_MS = 86_400_000

export class Tokens {
  readonly #directory: Directory
  readonly #lifetime: TokenLifetime
  readonly #nowMs: () => number

  constructor(directory: Directory, lifetime: TokenLifetime, nowMs: () => number) {
    this.#directory = directory
    this.#lifetime = lifetime
    this.#nowMs = nowMs
  }

  /** Newest first, without sessions. */
  list(user: string): TokenRecord[] {
    const tokens = this.#directory.tokensOf(user).filter((token) => token.use === 'api')
    return tokens.sort((a, b) => (a.createdAt < b.createdAt ? 1 : -1))
  }

  /**
   * `owner`: the user that the token acts for. It is the principal's own user, or a service account that the principal
   * manages.
   */
  async create(
    principal: Principal,
    draft: TokenDraft,
    owner: UserRecord | undefined = principal.user,
    lifetime = this.#lifetime,
  ): Promise<MadeToken> {
    if (!owner) throw new RegistryError('unauthenticated', 'Only a user can create a token')
    refuseClientToken(principal)
    checkDraft(draft)
    const days = daysWithin(draft.expiresInDays, lifetime)
    const held = principal.token
    refuseStronger(draft.scopes, held)
    return this.#directory.turn.run(async () => {
      this.refuseTooMany(owner.name)
      const scopes = [...new Set(draft.scopes)]
      const machine = madeAt(draft.sentWith, owner.name)
      const { steps, ...made } = this.prepare({ name: draft.name, user: owner.name, scopes, machine }, days, held)
      await this.#directory.commit(steps, principal.name)
      return made
    })
  }

  /** A new token, and the steps that store it. Call it inside the directory's `turn`, which also settles whether `held` still exists. */
  prepare(of: TokenFields, days: number | null, held: TokenRecord | undefined): MadeToken & { steps: Step[] } {
    const made = this.#make(of, days, held)
    return { ...made, steps: [putToken(made.token), ...this.#inherited([held], made.token)] }
  }

  /** The tokens of a machine's clients do not count, because each login has only a few. */
  refuseTooMany(user: string): void {
    if (
      this.list(user).filter(({ machine }) => machine?.role !== 'client' || machine.isClientsOwn).length >= MAX_TOKENS
    )
      throw new RegistryError('conflict', `${user} has ${MAX_TOKENS} tokens already; revoke some first`)
  }

  /** Throws `missing` for an unknown token or another user's, and `conflict` for an expired one. */
  async rotate(
    principal: Principal,
    id: string,
    { overlapMinutes, expiresInDays }: Rotation,
    owner: string | undefined = principal.user?.name,
  ): Promise<MadeToken> {
    return this.#directory.turn.run(async () => {
      const before = this.#directory.token(id)
      if (before?.use !== 'api' || before.user !== owner) throw new RegistryError('missing', 'You have no such token')
      const held = principal.token
      refuseClientToken(principal)
      refuseOthers(principal, before)
      if (before.machine?.role === 'client')
        throw new RegistryError(
          'conflict',
          `This token serves the clients of ${before.machine.name}; revoke it instead`,
        )
      refuseStronger(before.scopes, held)
      const now = this.#nowMs()
      const endMs = before.expiresAt === undefined ? Number.POSITIVE_INFINITY : Date.parse(before.expiresAt)
      if (endMs <= now) throw new RegistryError('conflict', 'The token has expired; create a new one')
      const madeFor = before.expiresAt === undefined ? null : daysBetween(before.createdAt, before.expiresAt)
      const days =
        expiresInDays === undefined ? shortened(madeFor, this.#lifetime) : daysWithin(expiresInDays, this.#lifetime)
      const { name, user, scopes } = before
      const machine = madeAt(held, user) ?? madeAt(before, user)
      const { value, token } = this.#make({ name, user, scopes, machine }, days, held, before)
      const until = new Date(Math.min(endMs, now + overlapMinutes * MINUTE_MS)).toISOString()
      const old =
        overlapMinutes === 0 ? this.#dropped(before) : [putToken({ ...before, expiresAt: until, replacedBy: token.id })]
      await this.#directory.commit([putToken(token), ...old, ...this.#inherited([before, held], token)], principal.name)
      return { value, token }
    })
  }

  /** `idOrValue`: a token's id, or the token itself. Returns false for an unknown token or another user's. */
  revoke(
    principal: Principal,
    idOrValue: string,
    administrator: boolean,
    owner: string | undefined = principal.user?.name,
  ): Promise<boolean> {
    const id = isTokenText(idOrValue) ? tokenId(tokenHash(idOrValue)) : idOrValue
    return this.#directory.turn.run(async () => {
      const token = this.#directory.token(id)
      if (!token || !(token.user === owner || administrator)) return false
      if (!administrator) refuseOthers(principal, token)
      await this.#directory.commit(this.#dropped(token), principal.name)
      return true
    })
  }

  /** The last login of a machine takes its former ones with it, and the tokens of its package clients. It may have been rotated. */
  #dropped({ id, user, machine }: TokenRecord): Step[] {
    if (machine?.role !== 'login') return [dropToken(id)]
    const given = this.list(user).filter((one) => one.machine?.id === machine.id && one.machine.role !== 'made')
    const present = given.find((one) => one.machine?.role === 'login' && one.replacedBy === undefined)
    return present && present.id !== id ? [dropToken(id)] : given.map((one) => dropToken(one.id))
  }

  /** `parent`: the token that the new one descends from. */
  #make(
    { machine: given, ...of }: TokenFields,
    days: number | null,
    held: TokenRecord | undefined,
    parent = held,
  ): MadeToken {
    // Otherwise a request that is under way could leave a token behind on a machine that has just been revoked.
    if (held?.machine && !this.#directory.token(held.id))
      throw new RegistryError('unauthenticated', 'The token has been revoked')
    const { value, id, hash } = newToken()
    const expiresAt = this.#expiry(days, held)
    const createdAt = new Date(this.#nowMs()).toISOString()
    // A CI job must not become a person by making another token.
    const workload = held?.user === of.user && held.workload && { workload: held.workload }
    const machine = given ?? madeAt(held, of.user)
    const family = parent?.user === of.user && parent.use !== 'session' && { family: parent.family ?? parent.id }
    const optional = {
      ...(expiresAt !== undefined && { expiresAt }),
      ...workload,
      ...family,
      ...(machine && { machine }),
    }
    return { value, token: { id, hash, ...of, createdAt, use: 'api', ...optional } }
  }

  /** Copies deny grants: what is denied to a token is denied to its successor and to the tokens that it creates. */
  #inherited(from: readonly (TokenRecord | undefined)[], { id: to }: TokenRecord): Step[] {
    const forebears = new Set(from.map((token) => token?.id))
    return this.#directory
      .all('grant')
      .filter(({ subject }) => subject.kind === 'token' && forebears.has(subject.name))
      .map((grant) => {
        const record = { ...grant, id: randomUUID(), subject: { kind: 'token' as const, name: to } }
        return { kind: 'access', subject: 'grant', id: record.id, record }
      })
  }

  /** A token created with another API token expires no later than that one. Sessions may create tokens that outlast them. */
  #expiry(days: number | null, held: TokenRecord | undefined): string | undefined {
    const requested = days === null ? undefined : new Date(this.#nowMs() + days * DAY_MS).toISOString()
    const cap = held && held.use !== 'session' ? held.expiresAt : undefined
    if (cap === undefined) return requested
    return requested === undefined || requested > cap ? cap : requested
  }
}

/** The tokens of service accounts belong to their project, wherever they were made. */
function madeAt(maker: TokenRecord | undefined, user: string): TokenMachine | undefined {
  if (!maker?.machine || maker.user !== user) return undefined
  const { id, name, system } = maker.machine
  return { id, name, system, role: 'made' }
}

/** Any install script can read the token of a package client. */
export function refuseClientToken({ token }: Principal): void {
  if (token?.machine?.role === 'client')
    throw new RegistryError('forbidden', 'The token of a package client cannot make or renew tokens; use `cairn login`')
}

/** A token with limited scopes can revoke or rotate only itself. */
function refuseOthers({ user, token: held }: Principal, token: TokenRecord): void {
  const narrowed = held !== undefined && !held.scopes.includes('*')
  if (narrowed && token.user === user?.name && token.id !== held.id)
    throw new RegistryError('forbidden', 'A narrowed token can revoke or rotate only itself')
}

function refuseStronger(scopes: readonly string[], held: TokenRecord | undefined): void {
  if (held && !scopesWithin(scopes, held.scopes))
    throw new RegistryError('forbidden', 'A token cannot create one with more rights than its own', {
      code: 'scope_exceeded',
    })
}

/** Throws `invalid` for more than the system's maximum lifetime. */
export function daysWithin(requested: number | null | undefined, { days, mostDays }: TokenLifetime): number | null {
  const given = requested === undefined ? days : requested
  if (mostDays !== undefined && (given ?? Number.POSITIVE_INFINITY) > mostDays)
    throw new RegistryError('invalid', `A token lasts at most ${mostDays} days here`, { code: 'token_lasts_too_long' })
  return given
}

function shortened(days: number | null, { mostDays }: TokenLifetime): number | null {
  return mostDays === undefined ? days : Math.min(days ?? mostDays, mostDays)
}

function daysBetween(from: string, to: string): number {
  return Math.max(1, Math.round((Date.parse(to) - Date.parse(from)) / DAY_MS))
}

function checkDraft({ name, scopes, expiresInDays }: TokenDraft): void {
  if (name.trim() === '' || name.length > MAX_NAME_CHARACTERS || /\p{Cc}/u.test(name))
    throw new RegistryError('invalid', `A token's name has 1 to ${MAX_NAME_CHARACTERS} printable characters`)
  if (scopes.length === 0 || scopes.length > MAX_SCOPES)
    throw new RegistryError('invalid', `A token has 1 to ${MAX_SCOPES} scopes; "*" includes everything that you may do`)
  const odd = scopes.find((scope) => !isScope(scope))
  if (odd !== undefined)
    throw new RegistryError(
      'invalid',
      `"${odd.slice(0, 80)}" is no scope: use *, configuration, or read, write, delete, admin or audit, then :pattern or :pattern/path if you like`,
    )
  const days = expiresInDays ?? 1
  if (!Number.isInteger(days) || days < 1 || days > MAX_TOKEN_DAYS)
    throw new RegistryError('invalid', `A token lasts 1 to ${MAX_TOKEN_DAYS} days`)
}
