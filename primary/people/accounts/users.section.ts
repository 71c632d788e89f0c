/** Users in configuration files. What an identity provider decides about a user, such as some of their groups, is left to it. */

import type pg from 'pg'
import { z } from 'zod'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import { switchedTo, withdrawnSwitch } from '../../../protocol/rest/resources/measure.js'
import type { ConfigurationSection, FieldValues, OperationCall } from '../../../protocol/rest/resources/section.js'
import { userJson } from '../../../protocol/rest/shapes/records.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PrimaryAccounts } from './accounts.js'
import { isUserName } from './users.js'

interface UserSectionParts {
  pool: pg.Pool
  /** The registry's own tables. In a rehearsal, `pool` has only copies of some. */
  storage: { pool: pg.Pool }
  metadata: Metadata
  accounts: PrimaryAccounts
}

const identities = z
  .array(z.strictObject({ provider: z.string(), subject: z.string() }))
  .max(100)
  .default([])
  .meta({ description: 'The accounts at identity providers with which the user logs in' })

export function userSection(parts: UserSectionParts): ConfigurationSection {
  return {
    name: 'users',
    noun: 'user',
    key: ['username'],
    read: () => readUsers(parts),
    readOne: async ({ username }) => (await readUsers(parts, String(username)))[0],
    create: 'users.create',
    update: 'users.update',
    remove: 'users.delete',
    covers: ['users.set_password', 'groups.add_member', 'groups.remove_member', 'identities.link', 'identities.unlink'],
    fields: {
      password: {
        calls: ({ password }) => (password ? [{ operation: 'users.set_password', body: { password } }] : []),
        holds: async ({ username, has_password }, password) =>
          has_password === true && (await parts.accounts.users.hasPassword(String(username), password)) === true,
      },
      identities: { type: identities, calls: linkCalls },
    },
    normalize: (user) => (Array.isArray(user.groups) ? { ...user, groups: [...new Set(user.groups)].sort() } : user),
    amend: (changed, _wanted, { provided_groups: provided }) =>
      changed.groups ? { ...changed, groups: [...new Set([changed.groups, provided].flat())] } : changed,
    sentAlong: ['provided_groups'],
    measures: {
      is_disabled: switchedTo(true),
      is_admin: withdrawnSwitch(({ username }) => wasAdministrator(String(username), parts)),
    },
    secrets: () => ['password'],
    exported: (user) => {
      const { username, groups, identities: linked, has_password, is_disabled } = user
      if (identities.parse(linked).length === 0) return { ...user, identities: undefined }
      return has_password ? user : { username, groups, identities: linked, is_disabled: is_disabled || undefined }
    },
    whyKept: ({ username }, by) => (username === by ? 'It is your own account' : undefined),
    fault: () => lockout(parts),
    givesAccess: (user) => !user.is_disabled,
    page: '/admin/users/{username}',
  }
}

/** `only`: the name of the one user to read. */
async function readUsers({ pool, metadata }: UserSectionParts, only?: string): Promise<FieldValues[]> {
  const [where, values] = only === undefined ? ['', []] : ['where user_name = $1', [only]]
  const passwords = await pool.query<{ user_name: string }>(`select user_name from password ${where}`, values)
  const withPassword = new Set(passwords.rows.map(({ user_name }) => user_name))
  const { rows } = await pool.query<{ user_name: string; linked: object[]; groups: string[][] }>(
    `select user_name, json_agg(groups) as groups,
       json_agg(json_build_object('provider', provider, 'subject', subject) order by provider, subject) as linked
     from identity ${where} group by user_name`,
    values,
  )
  const external = new Map(rows.map((row) => [row.user_name, row]))
  const records = only === undefined ? metadata.accessAll('user') : [metadata.access('user', only) ?? []].flat()
  const people = records.filter(({ name, project }) => project === undefined && isUserName(name))
  return people.map((user) => {
    const provided = external.get(user.name)?.groups.flat() ?? []
    return {
      ...userJson(user),
      groups: user.groups.filter((group) => !provided.includes(group)).sort(),
      identities: external.get(user.name)?.linked ?? [],
      provided_groups: provided,
      has_password: withPassword.has(user.name),
    }
  })
}

async function wasAdministrator(name: string, { storage, metadata }: UserSectionParts): Promise<boolean> {
  const { rowCount } = await storage.pool.query(
    `select from record where kind = 'access' and scope = $1 and name = 'user' and sub = $2 and until is not null
       and position($3 in value) > 0 and position('"admin":true' in value) > 0 limit 1`,
    [FLEET, name, metadata.access('user', name)?.createdAt],
  )
  return rowCount === 1
}

function linkCalls(user: FieldValues, stored: FieldValues = {}): OperationCall[] {
  const onlyIn = (one: FieldValues, other: FieldValues) => {
    const others = identities.parse(other.identities).map((link) => JSON.stringify(link))
    return identities.parse(one.identities).filter((link) => !others.includes(JSON.stringify(link)))
  }
  return [
    ...onlyIn(stored, user).map(({ provider: key, subject }) => ({
      operation: 'identities.unlink',
      params: { key, subject },
    })),
    ...onlyIn(user, stored).map(({ provider: key, subject }) => ({
      operation: 'identities.link',
      params: { key },
      body: { subject, username: user.username },
    })),
  ]
}

/** The handlers keep one administrator, but that may be a new one who has no way to log in. */
async function lockout({ pool, metadata }: UserSectionParts): Promise<string | undefined> {
  const administrators = metadata.accessAll('user').filter(({ admin, disabled }) => admin && !disabled)
  const { rowCount } = await pool.query(
    `select from password where user_name = any($1) union all
     select from identity join identity_provider on key = provider
     where user_name = any($1) and enabled and kind <> 'scim'`,
    [administrators.map(({ name }) => name)],
  )
  return rowCount === 0 ? 'No administrator could log in any more; give one of them a password' : undefined
}
