/**
 * Derives an account's record from what an identity provider reports about the person. The last administrator stays an
 * administrator.
 */
import { RegistryError } from '../../../protocol/errors.js'
import type { UserRecord } from '../../../protocol/records/people.js'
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
