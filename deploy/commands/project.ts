/** `cairn project …`: manages projects, their members, and their service accounts with tokens. */

import { type Command, Option } from 'commander'
import { type Client, listOf } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ReplyOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, size, type Terminal, tableOf } from '../terminal.js'
import { byteSize, clientCommand } from './options.js'
import { commandGroup, type Options, rest } from './rest.js'
import { createAnyway, givingRights, type UnknownNameFlags } from './rights.js'
import { DAYS, SCOPE, TOKEN_COLUMNS } from './token.js'

const DESCRIBED: Options = {
  '--name <text>': '',
  '--description <text>': '',
  '--quota <size>': {
    about: 'quota for all repositories together, such as 10GiB',
    field: 'quota_bytes',
    parse: byteSize,
  },
}

export function projectCommand(terminal: Terminal): Command {
  const summary = 'manage projects: groups of repositories with members, a quota and service accounts'
  return commandGroup('project', summary, terminal, [
    rest('list', 'GET /projects', {
      summary: 'list projects that you may see',
      fields: { limit: 1000 },
      columns: {
        KEY: 'key',
        NAME: 'name',
        MEMBERS: ({ members: listed }) => listOf(listed).length,
        QUOTA: ({ quota_bytes }) => size(quota_bytes),
        REPOSITORIES: 'repositories',
      },
    }),
    rest('create <key>', 'POST /projects', {
      summary: 'create a project',
      options: DESCRIBED,
    }),
    rest('update <key>', 'PATCH /projects/{key}', {
      summary: 'change a project',
      options: { ...DESCRIBED, '--no-quota': { about: 'remove the quota', field: 'quota_bytes', value: () => null } },
    }),
    members(terminal),
    accounts(terminal),
    rest('token <key> <account> <name>', 'POST /projects/{key}/service-accounts/{name}/tokens', {
      summary: 'create a token for a service account; its value is shown only once',
      arguments: { key: 'key of the project', name: 'name of the token' },
      fields: { scopes: ['*'] },
      options: {
        '--scope <scope>': { ...SCOPE, about: 'as for `cairn token create`; repeatable' },
        '--days <number>': DAYS,
      },
      says: ({ value }) => value,
    }),
    rest('tokens <key> <account>', 'GET /projects/{key}/service-accounts/{name}/tokens', {
      summary: 'list the tokens of a service account, without their values',
      fields: { limit: 1000 },
      columns: TOKEN_COLUMNS,
    }),
    rest('remove <key>', 'DELETE /projects/{key}', {
      summary: 'remove a project without repositories, and its service accounts',
    }),
  ])
}

const MEMBERS: Columns<NonNullable<ReplyOf<'GET /projects/{key}'>['members']>[number]> = {
  MEMBER: ({ user, group }) => (user === null ? `group ${group}` : `user ${user}`),
  ROLE: 'role',
}

interface MemberFlags extends ClientFlags, UnknownNameFlags {
  user?: string
  group?: string
  role?: string
  remove?: boolean
}

function members(terminal: Terminal): Command {
  return clientCommand('members', 'list members and their roles, give a member a role, or remove a member')
    .argument('<key>')
    .addOption(new Option('--user <name>').conflicts('group'))
    .option('--group <name>')
    .option('--role <name>', 'new role of the user or group')
    .addOption(new Option('--remove', 'remove the user or group').conflicts('role'))
    .addOption(createAnyway())
    .action(async (key: string, flags: MemberFlags) => {
      const client = await connect(flags, terminal)
      await changeMember(client, key, flags)
      const { members: found } = await client.call('GET /projects/{key}', { key })
      print(terminal, flags, found, () => tableOf(MEMBERS, found))
    })
}

async function changeMember(client: Client, key: string, flags: MemberFlags): Promise<void> {
  const { user, group, role, remove } = flags
  const name = user ?? group
  if (name === undefined && role === undefined && !remove) return
  if (name === undefined || (role === undefined && !remove))
    throw usageError('Name a --user or a --group, and a --role or --remove')
  const path = user === undefined ? '/projects/{key}/groups/{name}' : '/projects/{key}/users/{username}'
  const member = { key, name, username: name }
  if (remove) await client.call(`DELETE ${path}`, member)
  else await givingRights(flags, (query) => client.call(`PUT ${path}`, { ...member, query, body: { role } }))
}

interface AccountFlags extends ClientFlags {
  add?: string
  remove?: string
  role?: string
}

function accounts(terminal: Terminal): Command {
  return clientCommand('accounts', 'list, add or remove service accounts')
    .argument('<key>')
    .addOption(new Option('--add <name>').conflicts('remove'))
    .option('--role <name>', 'role of the added account in the project')
    .option('--remove <name>')
    .action(async (key: string, { add, remove, role, ...flags }: AccountFlags) => {
      const client = await connect(flags, terminal)
      if (add !== undefined)
        await client.call('POST /projects/{key}/service-accounts', { key, body: { username: add, role } })
      if (remove !== undefined)
        await client.call('DELETE /projects/{key}/service-accounts/{name}', { key, name: remove })
      const found = await client.all('GET /projects/{key}/service-accounts', { key, query: { limit: 1000 } })
      print(terminal, flags, found, () => tableOf({ NAME: 'username', CREATED: 'created_at' }, found))
    })
}
