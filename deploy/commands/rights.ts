/**
 * `cairn group`, `cairn role`, `cairn grant` and `cairn access`: who may do what. Grants allow or deny actions in repositories to users,
 * groups and tokens.
 */

import { Command, Option } from 'commander'
import { namesOne, writtenPath } from '../../protocol/registry/access/path.js'
import { ACTIONS } from '../../protocol/registry/access/roles.js'
import { groupResource } from '../../protocol/rest/resources/group.js'
import { roleResource } from '../../protocol/rest/resources/role.js'
import { ANONYMOUS_DENY } from '../../protocol/rest/shapes/grants.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, printable, record } from '../client.js'
import { usageError } from '../exit-code.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { operation } from './operation.js'
import { clientCommand, repeatable } from './options.js'
import { commandGroup, rest } from './rest.js'

const SUBJECTS = ['user', 'group', 'token'] as const

export function groupCommand(terminal: Terminal): Command {
  return commandGroup('group', 'manage groups of users', terminal, [
    operation(groupResource, 'list', 'list'),
    createGroup(terminal),
    operation(groupResource, 'update', 'update <name>'),
    members(terminal),
    operation(groupResource, 'delete', 'delete <name>'),
  ])
}

function createGroup(terminal: Terminal): Command {
  return clientCommand('create', 'create a group')
    .argument('<name>')
    .option('--description <text>')
    .option('--member <user>', 'user to add; repeatable', repeatable)
    .action(async (name: string, flags: ClientFlags & { description?: string; member?: string[] }) => {
      const client = await connect(flags, terminal)
      // Looked up first, so that a mistyped name leaves no group behind.
      for (const user of flags.member ?? []) await client.json('GET', `/api/v1/users/${encodeURIComponent(user)}`)
      await client.json('POST', '/api/v1/groups', { name, description: flags.description })
      for (const user of flags.member ?? []) await client.json('PUT', memberAddress(name, user))
      print(terminal, flags, { name, members: flags.member ?? [] }, () => `Created ${name}`)
    })
}

function members(terminal: Terminal): Command {
  return clientCommand('members', 'list, add or remove the members of a group')
    .argument('<name>')
    .option('--add <user>', 'user to add; repeatable', repeatable)
    .option('--remove <user>', 'user to remove; repeatable', repeatable)
    .action(async (name: string, flags: ClientFlags & { add?: string[]; remove?: string[] }) => {
      const client = await connect(flags, terminal)
      for (const user of flags.add ?? []) await client.json('PUT', memberAddress(name, user))
      for (const user of flags.remove ?? []) await client.json('DELETE', memberAddress(name, user))
      const { members: found } = record(await client.json('GET', `/api/v1/groups/${encodeURIComponent(name)}`))
      const names = Array.isArray(found) ? found.map((user) => printable(String(user))) : []
      print(terminal, flags, names, () => names.join('\n'))
    })
}

function memberAddress(group: string, user: string): string {
  return `/api/v1/groups/${encodeURIComponent(group)}/members/${encodeURIComponent(user)}`
}

export function roleCommand(terminal: Terminal): Command {
  return commandGroup('role', 'manage roles, which are named sets of actions', terminal, [
    operation(roleResource, 'list', 'list'),
    operation(roleResource, 'create', 'create <name>'),
    operation(roleResource, 'update', 'update <name>'),
    operation(roleResource, 'delete', 'delete <name>'),
  ])
}

export function grantCommand(terminal: Terminal): Command {
  const summary = 'manage grants: what users and groups may do, and what users, groups and tokens may not'
  return commandGroup('grant', summary, terminal, [
    rest('list', 'GET /grants?limit=1000', {
      summary: 'list grants',
      options: {
        '--user <name>': '',
        '--group <name>': '',
        '--token <id>': '',
        '--repository <key>': 'repository key or pattern, as in the grant',
      },
      columns: {
        ID: 'id',
        EFFECT: 'effect',
        WHO: (grant) => SUBJECTS.flatMap((kind) => (grant[kind] ? [`${kind} ${grant[kind]}`] : [])),
        WHAT: ({ role, actions }) => role ?? actions,
        REPOSITORY: 'repository',
        PATH: ({ path, is_exact }) => writtenPath(String(path), is_exact === true),
        '': ({ warnings }) => (Array.isArray(warnings) ? warnings.join('; ') : ''),
      },
    }),
    createGrant(terminal),
    rest('delete <id>', 'DELETE /grants/{id}', { summary: 'remove a grant' }),
  ])
}

interface GrantFlags extends ClientFlags, UnknownNameFlags {
  user?: string
  group?: string
  token?: string
  path?: string
  role?: string
  action?: string[]
  deny?: boolean
}

function createGrant(terminal: Terminal): Command {
  return clientCommand('create', 'allow or deny actions to a user or group')
    .argument('<repository>', 'repository key, or a pattern with "*"')
    .addOption(
      new Option(
        '--user <name>',
        '"anonymous" stands for everybody, but with --deny only for visitors without a log-in',
      ).conflicts(['group', 'token']),
    )
    .addOption(new Option('--group <name>').conflicts(['user', 'token']))
    .addOption(new Option('--token <id>', 'only with --deny').conflicts(['user', 'group']))
    .addOption(new Option('--role <name>').conflicts('action'))
    .addOption(new Option('--action <action...>', 'one or more actions, instead of a role').choices(ACTIONS))
    .option('--path <path>', 'only this file, folder or package; with "*" at its end, all that begin like this')
    .option('--deny', 'deny the actions, even if another grant allows them')
    .addOption(createAnyway())
    .action(async (repository: string, flags: GrantFlags) => {
      const { user, group, token, path, role, action: actions } = flags
      const exact = path !== undefined && namesOne(path) ? { is_exact: true } : {}
      const effect = flags.deny ? 'deny' : 'allow'
      const draft = { user, group, token, repository, path, ...exact, role, actions, effect }
      const made = record(await sendRights(await connect(flags, terminal), 'POST', '/api/v1/grants', draft, flags))
      const covered = writtenPath(String(made.path ?? ''), made.is_exact === true)
      if (/[^/]\*$/.test(covered)) terminal.err.write(`It covers all paths that begin with ${covered.slice(0, -1)}\n`)
      if (user === 'anonymous' && flags.deny) terminal.err.write(`${ANONYMOUS_DENY}\n`)
      print(terminal, flags, made, () => `Created ${String(made.id)}`)
    })
}

interface ExplainFlags extends ClientFlags {
  repository?: string
  path?: string
  action: string
  user?: string
}

export function accessCommand(terminal: Terminal): Command {
  return new Command('access').description('show who has access to what').addCommand(
    clientCommand('explain', 'show who may use a repository, or what a user may do, and why')
      .option('--repository <key>', 'repository to explain')
      .option('--path <path>', 'path in the repository; default: the whole repository')
      .addOption(new Option('--action <action>', 'action to explain').choices(ACTIONS).default('read'))
      .option('--user <name>', 'show what this user may do; default: all users who may do the action')
      .action(async (flags: ExplainFlags) => {
        const client = await connect(flags, terminal)
        const found = await client.all(addressOf(flags))
        const lines = flags.user === undefined ? found.flatMap(whoLines) : found.flatMap(whatLines)
        print(terminal, flags, found, () => (lines.length > 0 ? lines : ['No access.']).join('\n'))
      }),
  )
}

function addressOf({ repository, path, action, user }: ExplainFlags): string {
  const query = new URLSearchParams({ limit: '1000', ...(path === undefined ? {} : { path }) })
  if (user !== undefined) {
    if (repository !== undefined) query.set('repository', repository)
    return `/api/v1/users/${encodeURIComponent(user)}/access?${query}`
  }
  if (repository === undefined) throw usageError('Name a --repository, or a --user, or both')
  query.set('action', action)
  return `/api/v1/repositories/${encodeURIComponent(repository)}/access?${query}`
}

function whoLines({ username, partly, sources }: Record<string, unknown>): string[] {
  return [printable(`${String(username)}${partly ? ' (on some paths)' : ''}`), ...reasons(sources)]
}

function whatLines({ repository, actions, partly, sources }: Record<string, unknown>): string[] {
  const whole = words(actions)
  const part = words(partly)
  const may = [...(whole ? [whole] : []), ...(part ? [`${part} on some paths`] : [])].join('; ') || 'nothing'
  return [printable(`${String(repository)}: ${may}`), ...reasons(sources)]
}

function reasons(sources: unknown): string[] {
  return Array.isArray(sources) ? sources.map((source) => `  ${printable(String(record(source).reason))}`) : []
}

function words(value: unknown): string {
  return Array.isArray(value) ? value.join(', ') : ''
}

/** Rights may be given for a group or repository that does not exist yet. Without the option, an unknown name is a mistake. */
export interface UnknownNameFlags {
  createAnyway?: true
}

export function createAnyway(): Option {
  return new Option('--create-anyway', 'accept a group or repository that does not exist yet')
}

/** Sends a body that gives rights. Throws for an unknown name unless the user has accepted it. */
export async function sendRights(
  client: Client,
  method: string,
  path: string,
  body: object,
  flags: UnknownNameFlags,
): Promise<unknown> {
  try {
    return await client.json(method, `${path}?unknown=${flags.createAnyway ? 'accept' : 'refuse'}`, body)
  } catch (error) {
    if (!(error instanceof RegistryError && ['group_missing', 'repository_missing'].includes(error.code))) throw error
    const { kind, message, code } = error
    throw new RegistryError(kind, `${message}; if it is still to come, add --create-anyway`, { code })
  }
}
