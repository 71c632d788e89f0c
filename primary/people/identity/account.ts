/**
 * Derives an account's record from what an identity provider reports about the person. The last administrator stays an
 * administrator.
 */

import type { UserRecord } from '../../../protocol/contract/records/people.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Directory } from '../accounts/directory.js'
import { type Admission, adminOf, groupsOf } from './admission.js'
import type { ExternalIdentity } from './identity.js'

/**
 * `given`: groups that this provider has assigned so far. A user who loses administrator rights is removed from
 * `administrators`.
 */
export function updatedAccount(
  identity: ExternalIdentity,
  admission: Admission,
  before: UserRecord,
  given: readonly string[],
  administrators: Set<string>,
): { record: UserRecord; groups: string[] } {
  const told = groupsOf(identity, admission)
  const local = before.groups.filter((group) => !given.includes(group))
  const groups = told?.filter((group) => !local.includes(group)) ?? [...given]
  const wanted = adminOf(identity, admission) ?? before.admin
  const admin = wanted || isLast(before, administrators)
  if (!admin) administrators.delete(before.name)
  const record: UserRecord = {
    ...before,
    email: identity.email || before.email,
    admin,
    groups: told === undefined ? before.groups : [...local, ...groups],
  }
  return { record, groups }
}

/**
 * The account of a user who may not log in, whose tokens still act for it. It gains nothing, and loses the groups and the administrator's
 * rights that the provider does not confirm. Leaving a group that a deny names would widen its rights, so it stays in such a group, and is
 * disabled if that group gives rights too. The parameters are those of `updatedAccount`.
 */
export function narrowedAccount(
  identity: ExternalIdentity,
  admission: Admission,
  before: UserRecord,
  given: readonly string[],
  administrators: Set<string>,
  directory: Pick<Directory, 'all'>,
): { record: UserRecord; groups: string[] } {
  const confirmed = groupsOf(identity, admission) ?? given
  const grants = directory.all('grant')
  const isDenied = (group: string) => grants.some(({ subject, effect }) => effect === 'deny' && names(subject, group))
  const givesRights = (group: string) =>
    grants.some(({ subject, effect }) => effect !== 'deny' && names(subject, group)) ||
    directory.all('project').some(({ members }) => members.some((member) => names(member, group)))
  const lost = given.filter((group) => !confirmed.includes(group) && before.groups.includes(group))
  const stays = (group: string) => !lost.includes(group) || isDenied(group)
  const isSpared = isLast(before, administrators)
  const record: UserRecord = {
    ...before,
    admin: isSpared || (before.admin && adminOf(identity, admission) !== false),
    disabled: before.disabled || (!isSpared && lost.filter(isDenied).some(givesRights)),
    groups: before.groups.filter(stays),
  }
  return { record, groups: given.filter(stays) }
}

function names(subject: { kind: string; name: string }, group: string): boolean {
  return subject.kind === 'group' && subject.name === group
}

function isLast({ name }: UserRecord, administrators: ReadonlySet<string>): boolean {
  return administrators.size === 1 && administrators.has(name)
}

/** Throws `conflict` for the last administrator; otherwise removes the user from `administrators`. */
export function refuseLastAdministrator(user: UserRecord, administrators: Set<string>): void {
  if (isLast(user, administrators))
    throw new RegistryError('conflict', `${user.name} is the last administrator`, { code: 'last_administrator' })
  administrators.delete(user.name)
}

/** A provider re-enables only accounts that it disabled itself. */
export function updatedActivity(
  before: UserRecord,
  active: boolean,
  deactivated: boolean,
): { disabled: boolean; deactivated: boolean } {
  if (active) return { disabled: before.disabled && !deactivated, deactivated: false }
  return { disabled: true, deactivated: deactivated || !before.disabled }
}

export function isSameUser(a: UserRecord, b: UserRecord): boolean {
  return (
    a.email === b.email &&
    a.admin === b.admin &&
    a.disabled === b.disabled &&
    a.groups.join('\0') === b.groups.join('\0')
  )
}
