/** Finds people in a directory by the name that they typed or by their id, and reads their data. */
import {
  AndFilter,
  type Entry,
  EqualityFilter,
  Filter,
  FilterParser,
  GreaterThanEqualsFilter,
  LessThanEqualsFilter,
  NotFilter,
  OrFilter,
} from 'ldapts'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { ExternalIdentity } from '../identity.js'
import type { DirectoryConnection } from './connection.js'
import { idAttribute, idOf, idValue, textsOf } from './entry.js'
import { groupsOf } from './groups.js'
import { dnValue } from './names.js'
import type { LdapSettings } from './settings.js'

/** Two matches are enough to know that a name is ambiguous. */
const ENOUGH = 2
/** Number of ids in one search filter. */
export const AT_ONCE = 100
const MAX_NAME_CHARACTERS = 256
/** Active Directory counts time from 1601. */
const UNIX_EPOCH_MS = 11_644_473_600_000n

/** Whether this could be a user name at all. */
export function isName(user: string): boolean {
  return user.trim() !== '' && user.length <= MAX_NAME_CHARACTERS && !/\p{Cc}/u.test(user)
}

/** Inserts the typed name into the configured distinguished name. */
export function templateDn(user: string, template: string): string {
  return template.split('{user}').join(dnValue(user))
}

/** Several matches mean that the name is ambiguous, and the log-in must fail. */
export function findByName(
  connection: DirectoryConnection,
  user: string,
  settings: LdapSettings,
  nowMs: number,
): Promise<Entry[]> {
  const { user_base, user_dn } = settings
  const where =
    user_dn === undefined
      ? { base: user_base, filter: loginFilter(Filter.escape(user), settings, nowMs) }
      : { base: templateDn(user, user_dn), filter: loginFilter('*', settings, nowMs), isBaseOnly: true }
  return connection.search({ ...where, attributes: attributesOf(settings), limit: ENOUGH })
}

/** Returns the entries with these ids that may log in. */
export function findByIds(
  connection: DirectoryConnection,
  ids: string[],
  settings: LdapSettings,
  nowMs: number,
): Promise<Entry[]> {
  const { user_base, id_attribute } = settings
  const attribute = idAttribute(id_attribute)
  const any = ids.map((id) => new EqualityFilter({ attribute, value: idValue(id, id_attribute) }))
  const filters = [loginFilter('*', settings, nowMs), new OrFilter({ filters: any })]
  return connection.search({ base: user_base, filter: new AndFilter({ filters }), attributes: attributesOf(settings) })
}

export async function identityOf(
  key: string,
  entry: Entry,
  connection: DirectoryConnection,
  settings: LdapSettings,
): Promise<ExternalIdentity> {
  const { id_attribute, name_attribute, email_attribute, email_verified } = settings
  const subject = idOf(entry, id_attribute)
  const [name = ''] = textsOf(entry, name_attribute)
  const [email = ''] = textsOf(entry, email_attribute)
  // One person with too many groups must not keep a sync from reaching all others.
  const groups = await groupsOf(connection, { dn: entry.dn, name }, settings).catch((error: unknown) => {
    if (error instanceof RegistryError && error.code === 'too_many_groups') return null
    throw error
  })
  return {
    provider: key,
    subject,
    name,
    email,
    emailVerified: email_verified && email !== '',
    groups: groups ?? undefined,
    ...(groups === null && { hasUnlistedGroups: true }),
    admin: undefined,
  }
}

function attributesOf({ id_attribute, name_attribute, email_attribute }: LdapSettings): string[] {
  return [idAttribute(id_attribute), name_attribute, email_attribute]
}

/** A filter for people who may log in under this name, or under any name for `*`. */
function loginFilter(user: string, { user_filter, preset }: LdapSettings, nowMs: number): Filter {
  const named = FilterParser.parseString(user_filter.split('{user}').join(user))
  return preset === 'active-directory' ? new AndFilter({ filters: [named, notExpired(nowMs)] }) : named
}

/**
 * Active Directory refuses the password of an expired account, but does not show the expiry in `userAccountControl`. The
 * values 0 and the maximum mean that the account never expires; others count 100 ns intervals since 1601 (MS-ADA1, section
 * 2.3).
 */
function notExpired(nowMs: number): Filter {
  const attribute = 'accountExpires'
  const now = String((BigInt(Math.floor(nowMs)) + UNIX_EPOCH_MS) * 10_000n)
  const begun = new GreaterThanEqualsFilter({ attribute, value: '1' })
  return new NotFilter({
    filter: new AndFilter({ filters: [begun, new LessThanEqualsFilter({ attribute, value: now })] }),
  })
}
