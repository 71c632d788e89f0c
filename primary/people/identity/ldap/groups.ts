/**
 * Finds the groups of a user, including nested ones: either by searching for groups that have the user or group as a member,
 * where cycles end by themselves, or from the list that Active Directory computes.
 */
import {
  AndFilter,
  type Entry,
  EqualityFilter,
  ExtensibleFilter,
  type Filter,
  FilterParser,
  OrFilter,
  PresenceFilter,
} from 'ldapts'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { DirectoryConnection } from './connection.js'
import { bytesOf, textsOf } from './entry.js'
import { normalDn } from './names.js'
import type { LdapSettings } from './settings.js'

/** LDAP_MATCHING_RULE_IN_CHAIN (MS-ADTS, 3.1.1.3.4.4.3). */
const IN_CHAIN = '1.2.840.113556.1.4.1941'
const MAX_DEPTH = 20
const MAX_GROUPS = 1000
/** Number of members in one search filter. */
const AT_ONCE = 50

/**
 * Returns undefined if groups are managed locally. Throws `forbidden` rather than omitting groups, because access may be
 * denied to one of them.
 */
export async function groupsOf(
  connection: DirectoryConnection,
  { dn, name }: { dn: string; name: string },
  settings: LdapSettings,
): Promise<string[] | undefined> {
  const { group_base, group_member, group_nesting } = settings
  if (group_base === undefined) return undefined
  const counted = group_nesting === 'token' ? await tokenGroups(connection, dn, group_base, settings) : undefined
  if (counted) return counted
  const known = new Set<string>()
  const names = new Set<string>()
  let members = group_member === 'dn' ? [dn] : name === '' ? [] : [name]
  let depth = 0
  while (members.length > 0) {
    if (depth++ > MAX_DEPTH) throw tooMany(dn)
    const fresh: Entry[] = []
    for (let from = 0; from < members.length; from += AT_ONCE)
      for (const group of await groupsOfMembers(
        connection,
        members.slice(from, from + AT_ONCE),
        group_base,
        settings,
      )) {
        const key = normalDn(group.dn) ?? group.dn
        if (known.has(key)) continue
        if (known.add(key).size > MAX_GROUPS) throw tooMany(dn)
        fresh.push(group)
        names.add(nameOf(group, key, settings))
      }
    members = group_nesting === 'search' && group_member === 'dn' ? fresh.map((group) => group.dn) : []
  }
  names.delete('')
  return [...names].sort()
}

/** Reads groups from `tokenGroups` (MS-ADTS, section 3.1.1.4.5.19). Returns undefined if the directory does not provide it. */
async function tokenGroups(
  connection: DirectoryConnection,
  dn: string,
  base: string,
  settings: LdapSettings,
): Promise<string[] | undefined> {
  const filter = new PresenceFilter({ attribute: 'objectClass' })
  const [entry] = await connection.search({ base: dn, isBaseOnly: true, filter, attributes: ['tokenGroups'], limit: 1 })
  const ids = entry ? bytesOf(entry, 'tokenGroups') : []
  if (ids.length === 0) return undefined
  if (ids.length > MAX_GROUPS) throw tooMany(dn)
  const names = new Set<string>()
  for (let from = 0; from < ids.length; from += AT_ONCE) {
    const any = ids.slice(from, from + AT_ONCE).map((value) => new EqualityFilter({ attribute: 'objectSid', value }))
    for (const group of await groupsWith(connection, any, base, settings))
      names.add(nameOf(group, normalDn(group.dn) ?? group.dn, settings))
  }
  names.delete('')
  return [...names].sort()
}

function groupsOfMembers(
  connection: DirectoryConnection,
  members: string[],
  base: string,
  settings: LdapSettings,
): Promise<Entry[]> {
  const { group_member_attribute: attribute, group_nesting } = settings
  const any = members.map((value) =>
    group_nesting === 'chain' || group_nesting === 'token'
      ? new ExtensibleFilter({ matchType: attribute, rule: IN_CHAIN, value })
      : new EqualityFilter({ attribute, value }),
  )
  return groupsWith(connection, any, base, settings)
}

/** Groups that match any of the filters. */
function groupsWith(
  connection: DirectoryConnection,
  any: Filter[],
  base: string,
  settings: LdapSettings,
): Promise<Entry[]> {
  const { group_filter, group_name_attribute } = settings
  return connection.search({
    base,
    filter: new AndFilter({ filters: [FilterParser.parseString(group_filter), new OrFilter({ filters: any })] }),
    // '1.1' requests no attributes, only the entry's name (RFC 4511, section 4.5.1.8).
    attributes: group_name_attribute === 'dn' ? ['1.1'] : [group_name_attribute],
  })
}

function nameOf(group: Entry, normal: string, { group_name_attribute }: LdapSettings): string {
  return group_name_attribute === 'dn' ? normal : (textsOf(group, group_name_attribute)[0] ?? '')
}

function tooMany(dn: string): RegistryError {
  return new RegistryError('forbidden', `${dn} is in too many groups`, { code: 'too_many_groups' })
}
