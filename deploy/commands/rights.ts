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
import { type Client, listOf, PRIMARY_TOO_OLD, printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { operation } from './operation.js'
import { clientCommand, repeatable } from './options.js'
import { commandGroup, rest } from './rest.js'

type UserWithAccess = ItemOf<'GET /repositories/{key}/access'>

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
      for (const username of flags.member ?? []) await client.call('GET /users/{username}', { username })
      await client.call('POST /groups', { body: { name, description: flags.description } })
      for (const username of flags.member ?? [])
        await client.call('PUT /groups/{name}/members/{username}', { name, username })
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
      for (const username of flags.add ?? [])
        await client.call('PUT /groups/{name}/members/{username}', { name, username })
      for (const username of flags.remove ?? [])
        await client.call('DELETE /groups/{name}/members/{username}', { name, username })
      const { members: found } = await client.call('GET /groups/{name}', { name })
      const names = listOf(found).map(printable)
      print(terminal, flags, names, () => names.join('\n'))
    })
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
    rest('list', 'GET /grants', {
      summary: 'list grants',
      fields: { limit: 1000 },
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
        PATH: ({ path, is_exact, except }) => {
          const exceptions = listOf(except).join(', ')
          return `${writtenPath(path, is_exact === true)}${exceptions && ` except ${exceptions}`}`.trim()
        },
        '': ({ warnings }) => listOf(warnings).join('; '),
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
  except?: string[]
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
    .option('--except <path>', 'leave out this path, written like --path; repeatable', repeatable)
    .option('--deny', 'deny the actions, even if another grant allows them')
    .addOption(createAnyway())
    .action(async (repository: string, flags: GrantFlags) => {
      const { user, group, token, path, except, role, action: actions } = flags
      const exact = path !== undefined && namesOne(path) ? { is_exact: true } : {}
      const effect = flags.deny ? 'deny' : 'allow'
      const draft = { user, group, token, repository, path, ...exact, except, role, actions, effect }
      const client = await connect(flags, terminal)
      const made = await givingRights(flags, (query) =>
        client.call('POST /grants', { query, body: draft }).catch(explainUnknownExceptions),
      )
      const covered = writtenPath(made.path ?? '', made.is_exact === true)
      if (/[^/]\*$/.test(covered)) terminal.err.write(`It covers all paths that begin with ${covered.slice(0, -1)}\n`)
      if (user === 'anonymous' && flags.deny) terminal.err.write(`${ANONYMOUS_DENY}\n`)
      print(terminal, flags, made, () => `Created ${made.id}`)
    })
}

/** An older primary refuses the field `except` like any other that it does not know. */
function explainUnknownExceptions(error: unknown): never {
  if (!(error instanceof RegistryError && error.message.includes('Unrecognized key: "except"'))) throw error
  const sentence =
    'The primary is older than this command, and must be upgraded: it does not know exceptions in grants. No grant was created'
  throw new RegistryError('missing', sentence, { code: PRIMARY_TOO_OLD })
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
      .option('--repository <key>', 'repository or build cache to explain')
      .option('--path <path>', 'path in the repository; default: the whole repository')
      .addOption(new Option('--action <action>', 'action to explain').choices(ACTIONS).default('read'))
      .option('--user <name>', 'show what this user may do; default: all users who may do the action')
      .action(async (flags: ExplainFlags) => {
        const client = await connect(flags, terminal)
        const { found, lines } = await explainAccess(client, flags)
        print(terminal, flags, found, () => (lines.length > 0 ? lines : ['No access.']).join('\n'))
      }),
  )
}

async function explainAccess(client: Client, { repository, path, action, user }: ExplainFlags) {
  const query = { limit: 1000, path }
  if (user !== undefined) {
    const found = await client.all('GET /users/{username}/access', { username: user, query: { ...query, repository } })
    return { found, lines: found.flatMap(whatLines) }
  }
  if (repository === undefined) throw usageError('Name a --repository, or a --user, or both')
  const found = await client.all('GET /repositories/{key}/access', { key: repository, query: { ...query, action } })
  return { found, lines: found.flatMap(whoLines) }
}

function whoLines({ username, partly, sources }: UserWithAccess): string[] {
  return [printable(`${username}${partly ? ' (on some paths)' : ''}`), ...reasons(sources)]
}

function whatLines({ repository, actions, partly, sources }: ItemOf<'GET /users/{username}/access'>): string[] {
  const whole = listOf(actions).join(', ')
  const part = listOf(partly).join(', ')
  const may = [...(whole ? [whole] : []), ...(part ? [`${part} on some paths`] : [])].join('; ') || 'nothing'
  return [printable(`${repository}: ${may}`), ...reasons(sources)]
}

function reasons(sources: UserWithAccess['sources']): string[] {
  return listOf(sources).map(({ reason }) => `  ${printable(reason)}`)
}

/** Rights may be given for a group or repository that does not exist yet. Without the option, an unknown name is a mistake. */
export interface UnknownNameFlags {
  createAnyway?: true
}

export function createAnyway(): Option {
  return new Option('--create-anyway', 'accept a group or repository that does not exist yet')
}

/** `send` makes a request that gives rights, with this query. It throws for an unknown name unless the user has accepted it. */
export async function givingRights<Reply>(
  flags: UnknownNameFlags,
  send: (query: { unknown: string }) => Promise<Reply>,
): Promise<Reply> {
  try {
    return await send({ unknown: flags.createAnyway ? 'accept' : 'refuse' })
  } catch (error) {
    if (!(error instanceof RegistryError && ['group_missing', 'repository_missing'].includes(error.code))) throw error
    const { kind, message, code } = error
    throw new RegistryError(kind, `${message}; if it is still to come, add --create-anyway`, { code })
  }
}
