/**
 * People's machines. A machine has one login, which gives tokens to its package clients and renews them. Those tokens end no later than the
 * login, and the login ends no later than a token that its user could have created by hand.
 */
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { TokenMachine, TokenRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { TokenLifetime } from '../../../protocol/process/settings.js'
import { isWorkload } from '../../../protocol/registry/access/ownership.js'
import { scopesWithin } from '../../../protocol/registry/access/scope.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { PrimaryAccounts } from '../accounts/accounts.js'
import { dropToken, putToken } from '../accounts/directory.js'
import { daysWithin, type MadeToken, refuseClientToken } from '../accounts/tokens.js'
import type { PublishRights } from './publishing.js'

export interface MachineDraft extends Pick<TokenMachine, 'name' | 'system'> {
  /** The id from an earlier login of the same machine, which the new one replaces unless it is a package client's. */
  id?: string | undefined
  /** A fixed lifetime. Default: the usual one, which renewals extend. */
  days?: number | undefined
}

/** A token that the package clients should have. `id`: the one that they have now. */
export interface WantedToken {
  id?: string | undefined
  publishes: readonly string[]
}

export interface LoginGrant {
  scopes: string[]
  /** `client`: a package client logs in by itself. */
  role: 'login' | 'client'
  /** The former login works for another day, because a script that logs in may run beside another that is still using it. */
  overlaps?: true
}

export interface MachineParts {
  accounts: Pick<PrimaryAccounts, 'directory' | 'apiTokens' | 'loginDays'>
  publishing: PublishRights
  lifetime: TokenLifetime
  nowMs: () => number
}

type MachineToken = TokenRecord & { machine: TokenMachine }

export const MAX_NAME_CHARACTERS = 80
const DAY_MS = 86_400_000
/** Each renewal is a change that every node receives. A machine that then stays off still has most of its lifetime left. */
const RENEWAL_MS = 7 * DAY_MS

export class Machines {
  readonly #parts: MachineParts

  constructor(parts: MachineParts) {
    this.#parts = parts
  }

  /** The tokens of each of the user's machines, the newest first. */
  of(user: string): MachineToken[][] {
    const machines = new Map<string, MachineToken[]>()
    for (const token of this.#parts.accounts.apiTokens.list(user).filter(isOfMachine))
      machines.set(token.machine.id, [...(machines.get(token.machine.id) ?? []), token])
    return [...machines.values()]
  }

  /** Throws `invalid` if no token may last that long. */
  lifetimeOf({ days }: Pick<MachineDraft, 'days'>): number | null {
    return daysWithin(days ?? this.#parts.accounts.loginDays, this.#parts.lifetime)
  }

  /** The caller has made sure that the user is present. */
  logIn(person: Principal, draft: MachineDraft, { scopes, role, overlaps }: LoginGrant): Promise<MadeToken> {
    const { directory, apiTokens } = this.#parts.accounts
    return directory.turn.run(async () => {
      const user = directory.user(person.name)
      if (!user || user.disabled || user.createdAt !== person.user?.createdAt)
        throw new RegistryError('forbidden', 'The account has changed; log in again')
      const before = this.#tokens(user.name, draft.id)
      const replaced = (role === 'login' ? before : []).filter(
        (one) => one.machine.role === 'login' || (isGiven(one) && !scopesWithin(one.scopes, scopes)),
      )
      const named = (role === 'client' && before[0]?.machine) || draft
      const machine: TokenMachine = {
        id: before[0]?.machine.id ?? randomUUID(),
        name: named.name,
        system: named.system,
        role,
        ...(role === 'client' && { isClientsOwn: true }),
        ...(role === 'login' && draft.days === undefined && { isRenewable: true }),
      }
      const name = role === 'login' ? `cairn on ${draft.name}` : draft.name
      const fields = { name, user: user.name, scopes, machine }
      const { steps, ...made } = apiTokens.prepare(fields, this.lifetimeOf(draft), undefined)
      const ended = replaced.flatMap((one) => (overlaps ? this.#retired(one, made.token) : dropToken(one.id)))
      const makesRoom = replaced.some((one) => !overlaps || this.#endOf(one) <= this.#parts.nowMs())
      if (!makesRoom) apiTokens.refuseTooMany(user.name)
      await directory.commit([...ended, ...steps], user.name)
      return made
    })
  }

  /** Makes the principal's own token the login of a machine. It keeps its value, scopes and end. */
  adopt(principal: Principal, { name, system }: MachineDraft): Promise<TokenRecord> {
    const { directory } = this.#parts.accounts
    return directory.turn.run(async () => {
      refuseClientToken(principal)
      const token = directory.token(principal.token?.id ?? '')
      if (token?.machine?.role === 'login') return token
      if (token?.use !== 'api' || token.machine || isWorkload(principal))
        throw new RegistryError('forbidden', 'This token cannot become the log-in of a machine')
      const login: TokenRecord = { ...token, machine: { id: randomUUID(), name, system, role: 'login' } }
      await directory.commit([putToken(login)], principal.name)
      return login
    })
  }

  /** Gives the package clients exactly these tokens, and revokes their others. Only a new token has a value. */
  setTokens(principal: Principal, wanted: readonly WantedToken[]): Promise<{ token: TokenRecord; value?: string }[]> {
    const { accounts, publishing } = this.#parts
    return accounts.directory.turn.run(async () => {
      const login = this.#loginOf(principal)
      const { isRenewable: _, ...machine } = login.machine
      const present = this.#tokens(login.user, machine.id).filter(isGiven)
      const given = wanted.map(({ id, publishes }) => {
        const scopes = publishing.scopes(principal, publishes)
        if (!scopesWithin(scopes, login.scopes))
          throw new RegistryError('forbidden', 'This log-in may not read everything', { code: 'scope_exceeded' })
        const kept = present.find((one) => one.id === id && isDeepStrictEqual(one.scopes, scopes))
        // After a new login, the tokens that stay must follow its end.
        if (kept) return { token: kept, steps: this.#isInStep(kept, login) ? [] : [this.#extended(kept, login)] }
        const name = `${publishes.length > 0 ? 'publishing' : 'installing'} on ${machine.name}`
        const fields = { name, user: login.user, scopes, machine: { ...machine, role: 'client' as const } }
        return accounts.apiTokens.prepare(fields, login.expiresAt === undefined ? accounts.loginDays : null, login)
      })
      const dropped = present.filter((one) => !given.some(({ token }) => token.id === one.id))
      const steps = [...dropped.map(({ id }) => dropToken(id)), ...given.flatMap((one) => one.steps)]
      if (steps.length > 0) await accounts.directory.commit(steps, principal.name)
      return given
    })
  }

  /** Extends the life of the login, if it is renewable, and that of its clients' tokens. Their values stay. Returns the login. */
  renew(principal: Principal): Promise<TokenRecord> {
    const { accounts, lifetime, nowMs } = this.#parts
    return accounts.directory.turn.run(async () => {
      const before = this.#loginOf(principal)
      const lastMs = Date.parse(before.createdAt) + (lifetime.mostDays ?? Number.POSITIVE_INFINITY) * DAY_MS
      const expiresAt = new Date(Math.min(lastMs, nowMs() + accounts.loginDays * DAY_MS)).toISOString()
      const isExtended = before.machine.isRenewable && expiresAt > (before.expiresAt ?? expiresAt)
      const login = isExtended ? { ...before, expiresAt } : before
      const behind = this.#tokens(login.user, login.machine.id).filter(
        (one) => isGiven(one) && (login.expiresAt === undefined || !this.#isInStep(one, login)),
      )
      const steps = [...(isExtended ? [putToken(login)] : []), ...behind.map((one) => this.#extended(one, login))]
      if (steps.length > 0) await accounts.directory.commit(steps, principal.name)
      return login
    })
  }

  renewAfter(): string {
    const { nowMs, accounts } = this.#parts
    return new Date(nowMs() + Math.min(RENEWAL_MS, (accounts.loginDays * DAY_MS) / 3)).toISOString()
  }

  /** Revokes all tokens of a machine in one change, and returns them. `owner`: undefined for a machine of anybody. */
  revoke(id: string, owner: string | undefined, by: string): Promise<TokenRecord[]> {
    const { directory } = this.#parts.accounts
    return directory.turn.run(async () => {
      const tokens = directory
        .all('token')
        .filter(({ user, machine }) => machine?.id === id && user === (owner ?? user))
      if (tokens.length === 0) throw new RegistryError('missing', 'You have no such machine')
      await directory.commit(
        tokens.map((one) => dropToken(one.id)),
        by,
      )
      return tokens
    })
  }

  #retired(login: TokenRecord, successor: TokenRecord): Step[] {
    const nowMs = this.#parts.nowMs()
    const endMs = this.#endOf(login)
    if (endMs <= nowMs) return [dropToken(login.id)]
    if (login.replacedBy !== undefined) return []
    const expiresAt = new Date(Math.min(endMs, nowMs + DAY_MS)).toISOString()
    return [putToken({ ...login, expiresAt, replacedBy: successor.id })]
  }

  #endOf({ expiresAt }: TokenRecord): number {
    return expiresAt === undefined ? Number.POSITIVE_INFINITY : Date.parse(expiresAt)
  }

  #tokens(user: string, id: string | undefined): MachineToken[] {
    return this.of(user).find(([first]) => first?.machine.id === id) ?? []
  }

  /** Reads the record anew, because the machine may have been revoked while the request waited. */
  #loginOf({ token: held }: Principal): MachineToken {
    const token = held && this.#parts.accounts.directory.token(held.id)
    if (token && isOfMachine(token) && token.machine.role === 'login' && token.replacedBy === undefined) return token
    throw new RegistryError('forbidden', 'Only the log-in of a machine can do this; run `cairn login`')
  }

  #isInStep(token: TokenRecord, login: TokenRecord): boolean {
    if (login.expiresAt !== undefined) return token.expiresAt === login.expiresAt
    return Date.parse(token.expiresAt ?? '') > this.#parts.nowMs()
  }

  /** The clients of a login that never ends get the usual lifetime. */
  #extended(token: TokenRecord, login: TokenRecord): Step {
    const { nowMs, accounts } = this.#parts
    const expiresAt = login.expiresAt ?? new Date(nowMs() + accounts.loginDays * DAY_MS).toISOString()
    return putToken({ ...token, expiresAt })
  }
}

/** Whether the machine's login has given the token to the package clients. */
function isGiven({ machine }: MachineToken): boolean {
  return machine.role === 'client' && !machine.isClientsOwn
}

function isOfMachine(token: TokenRecord): token is MachineToken {
  return token.machine !== undefined
}
