/**
 * Chooses the error for a request that is not allowed. Anonymous clients are told that credentials might help, because many clients send
 * theirs only when asked. For others, a repository that they may not see does not exist, and only those who can see it are told that
 * access is forbidden.
 */

import type { Action } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { HttpRequest } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Decision } from './access.js'
import type { Gate } from './gate.js'

const STALE_RETRY_SECONDS = 30

/**
 * Throws unless the principal may perform the action: `missing`, `unauthenticated` or `forbidden`, or `unavailable` if it is allowed but
 * this node's data is too old.
 */
export function requireAccess(
  gate: Gate,
  principal: Principal,
  action: Action,
  repository: RepositoryRecord,
  path?: string,
): void {
  enforce(gate, principal, repository, gate.decide(principal, action, repository, path))
}

/** Like `requireAccess`, for an index over the whole repository. */
export function requireIndexAccess(
  gate: Gate,
  principal: Principal,
  action: Action,
  repository: RepositoryRecord,
): void {
  enforce(gate, principal, repository, gate.decideIndex(principal, action, repository))
}

function enforce(gate: Gate, principal: Principal, repository: RepositoryRecord, decision: Decision): void {
  if (decision.allowed) return
  if (decision.stale) throw staleDataError(decision.reason)
  throw gate.sees(principal, repository)
    ? accessRefused(gate, principal, decision.reason)
    : hiddenRepositoryError(gate, principal, repository.key)
}

/** Like `requireAccess`, for the metadata of artifacts without their bytes. */
export function requireLook(gate: Gate, principal: Principal, repository: RepositoryRecord, path?: string): void {
  if (gate.maySeeMetadata(principal, repository, path)) return
  const audits = gate.decide(principal, 'audit', repository, path).stale
  requireAccess(gate, principal, audits ? 'audit' : 'read', repository, path)
}

/** For uploads that name their package only later. Throws like `requireAccess` if the principal may write nothing in the repository. */
export function requirePublisher(gate: Gate, principal: Principal, repository: RepositoryRecord): void {
  if (gate.allowedPrefixes(principal, repository, ['write']).length === 0)
    requireAccess(gate, principal, 'write', repository, '')
}

/**
 * For a change that a virtual repository hands to a member, before the member's rights are checked. The virtual repository need not allow
 * the change, but it can deny it. The refusal does not name a member that the principal may not see.
 */
export function requireHandOver(
  gate: Gate,
  principal: Principal,
  action: Action,
  virtual: RepositoryRecord,
  member: RepositoryRecord,
): void {
  if (gate.isDeniedEverywhere(principal, action, virtual)) requireAccess(gate, principal, action, virtual)
  if (gate.sees(principal, member)) return
  const lacking = principal.token ? 'your grants and the scopes of your token' : 'your grants'
  throw accessRefused(
    gate,
    principal,
    `${virtual.key} hands publishes to one of its members, so ${lacking} must include ${action} on that member.`,
  )
}

/** For lists: an empty list would suggest that there is nothing. Throws `unavailable`. */
export function refuseStale(gate: Gate, repository: RepositoryRecord): void {
  const stale = gate.stale(repository)
  if (stale !== undefined) throw staleDataError(stale)
}

/** The error for data that is too old to serve; `reason` says how old it is. */
export function staleDataError(reason: string): RegistryError {
  return new RegistryError('unavailable', reason, { code: 'stale', retryAfter: STALE_RETRY_SECONDS })
}

/** Uses the same sentence for a hidden repository as for one that never existed. */
export function noRepository(key: string): RegistryError {
  return new RegistryError('missing', `There is no repository ${key} that you may see`, { code: 'repository_missing' })
}

/** The error for a repository that the principal cannot see or that never existed. */
export function hiddenRepositoryError(gate: Gate, principal: Principal, key: string): RegistryError {
  const error = noRepository(key)
  return principal === gate.anonymous ? accessRefused(gate, principal, error.message) : error
}

export function accessRefused(gate: Gate, principal: Principal, reason: string): RegistryError {
  return principal === gate.anonymous
    ? new RegistryError('unauthenticated', 'This needs credentials')
    : new RegistryError('forbidden', reason)
}

/**
 * Rejects requests that a browser sends from a page of another origin, because such a page must not use the credentials that the browser
 * has stored for this one. Other programs do not send these headers.
 */
export function refuseCrossSite({ headers, origin }: HttpRequest): void {
  const site = headers.get('sec-fetch-site')
  const from = headers.get('origin')
  const foreign =
    (site !== undefined && site !== 'same-origin' && site !== 'none') || (from !== undefined && from !== origin)
  if (foreign)
    throw new RegistryError('forbidden', 'A page of another origin must not change anything here', {
      code: 'cross_site',
    })
}
