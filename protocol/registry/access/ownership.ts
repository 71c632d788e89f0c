/**
 * The ownership of things that are kept under the name of an account or a project, such as lock files and build records. Two rules hold
 * for all of them. A name can be given again, and its later holder inherits nothing. Owning a thing does not lift the scopes of a token.
 */

import type { Principal } from '../../contract/records/principal.js'
import { RegistryError } from '../../runtime/errors.js'
import { scopeAdvice } from './machine-advice.js'
import { scopesAdminister, scopesWithin } from './scope.js'

const EVERYTHING = ['*']

/** Whether the present holder of a name had it at a moment already. */
export function existedAt({ createdAt }: { createdAt: string }, moment: Date | string): boolean {
  return createdAt <= (typeof moment === 'string' ? moment : moment.toISOString())
}

/** Text for keys that differs between accounts of the same name. */
export function accountKey({ name, user }: Pick<Principal, 'name' | 'user'>): string {
  return `${name} ${user?.createdAt ?? ''}`
}

export function isRestricted({ token }: Pick<Principal, 'token'>): boolean {
  return token !== undefined && !scopesAdminister(token.scopes)
}

/** For what concerns the account as a whole. Throws `forbidden`. `action` completes "A token with restricted scopes cannot". */
export function refuseRestricted(principal: Principal, action: string): void {
  if (!isRestricted(principal)) return
  const advice = scopeAdvice(principal.token, 'admin', '')
  throw new RegistryError('forbidden', `A token with restricted scopes cannot ${action}${advice && `.${advice}`}`)
}

/** The scopes to keep with something that the principal makes. */
export function scopesOf({ token }: Pick<Principal, 'token'>): string[] {
  return token && isRestricted({ token }) ? token.scopes : EVERYTHING
}

/** Whether the principal's token permits all that these scopes do, so that it could have made whatever they made. */
export function hasScopes(principal: Pick<Principal, 'token'>, scopes: readonly string[]): boolean {
  return scopesWithin(scopes, scopesOf(principal))
}

/** Whether a job of a CI system is calling, with the token from the exchange or one that it made with that. */
export function isWorkload({ token }: Pick<Principal, 'token'>): boolean {
  return token?.use === 'exchanged' || token?.workload !== undefined
}
