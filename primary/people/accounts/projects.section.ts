/** Projects and their service accounts in configuration files. A service account names its own role, and is not among the `members`. */

import { z } from 'zod'
import { switchedTo } from '../../../protocol/rest/resources/measure.js'
import type { ConfigurationSection, FieldValues, OperationCall } from '../../../protocol/rest/resources/section.js'
import { userJson } from '../../../protocol/rest/shapes/records.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

const name = z.string().min(1).max(128)
const member = z
  .strictObject({ user: name.optional(), group: name.optional(), role: name })
  .refine(({ user, group }) => (user === undefined) !== (group === undefined), 'needs either a user or a group')
const members = z.array(member).max(1000).default([])

export function projectSections(metadata: Metadata): ConfigurationSection[] {
  const membersOf = (key: unknown) => metadata.access('project', String(key))?.members ?? []
  const isAccountOf = (key: unknown, user = '') => metadata.access('user', user)?.project === key
  const listed = (key: unknown) =>
    membersOf(key)
      .filter((one) => one.kind === 'group' || !isAccountOf(key, one.name))
      .sort((a, b) => (a.kind + a.name < b.kind + b.name ? -1 : 1))
      .map((one) => ({ [one.kind]: one.name, role: one.role }))
  return [
    {
      name: 'projects',
      noun: 'project',
      key: ['key'],
      read: async (get) => (await get('projects.list')).map((one) => ({ ...one, members: listed(one.key) })),
      create: 'projects.create',
      update: 'projects.update',
      remove: 'projects.delete',
      covers: ['set_user', 'set_group', 'remove_user', 'remove_group'].map((verb) => `project_members.${verb}`),
      fields: { members: { type: members, calls: memberCalls } },
      defaults: ({ key }) => ({ name: key }),
      mentions: (project) => members.parse(project.members).map(({ group }) => ['groups', group]),
      fault: (projects) => {
        for (const { key, members: wanted } of projects)
          for (const { user } of members.parse(wanted)) {
            if (user && !metadata.access('user', user)) return `The project ${key} needs the user ${user}`
            if (isAccountOf(key, user))
              return `${user} is a service account of ${key}: give it its role in service_accounts`
          }
        return undefined
      },
      givesAccess: (project) => members.parse(project.members).length > 0,
      page: '/admin/projects/{key}',
    },
    {
      name: 'service_accounts',
      noun: 'service account',
      key: ['project', 'username'],
      read: () =>
        metadata
          .accessAll('user')
          .filter(({ project }) => project !== undefined)
          .map((user) => ({
            ...userJson(user),
            role: membersOf(user.project).find((one) => one.kind === 'user' && one.name === user.name)?.role ?? null,
          })),
      create: 'service_accounts.create',
      update: 'users.update',
      remove: 'service_accounts.delete',
      params: { key: 'project', name: 'username' },
      omitted: ['is_admin'],
      measures: { is_disabled: switchedTo(true) },
      fields: { role: { type: name.nullable(), calls: ({ username: user, role }) => [memberCall({ user }, role)] } },
      givesAccess: (account) => !account.is_disabled,
      page: '/admin/projects/{project}/service-accounts/{username}',
    },
  ]
}

function memberCalls(project: FieldValues, stored: FieldValues = {}): OperationCall[] {
  const [wanted, before] = [members.parse(project.members), members.parse(stored.members)]
  const roleIn = (all: typeof wanted, { user, group }: FieldValues) =>
    all.find((one) => one.user === user && one.group === group)?.role
  return [
    ...before.filter((one) => !roleIn(wanted, one)).map((one) => memberCall(one, null)),
    ...wanted.filter((one) => roleIn(before, one) !== one.role).map((one) => memberCall(one, one.role)),
  ]
}

/** A role of null ends the membership. */
function memberCall({ user, group }: FieldValues, role: unknown): OperationCall {
  const operation = `project_members.${role === null ? 'remove' : 'set'}_${user === undefined ? 'group' : 'user'}`
  return { operation, params: { username: user, name: group }, body: { role } }
}
