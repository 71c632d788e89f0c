/** The users, project members and robots of Harbor. Its groups all belong to a directory or an identity provider. */
import { z } from 'zod'
import type { Action } from '../../../../protocol/contract/records/people.js'
import type { SourcePeople, SourceRight, SourceUser } from '../../people/people.js'
import type { SourceHttp } from '../../source-http.js'
import { allOf, flag, listOf, maybe, text } from '../product/api.js'
import { harborList, listProjects } from './projects.js'

const user = z.object({ user_id: maybe(z.number()), username: z.string(), email: text, sysadmin_flag: flag })
const member = z.object({ entity_name: z.string(), entity_type: z.string(), role_id: z.number() })
const access = z.object({ resource: text, action: text, effect: text })
const robot = z.object({
  id: maybe(z.number()),
  name: z.string(),
  disable: flag,
  expires_at: maybe(z.number()),
  permissions: listOf(z.object({ kind: text, namespace: text, access: listOf(access) })),
})

const PROJECT_ADMINISTRATOR = 1
/** Project administrator, developer, guest, maintainer and limited guest. */
const ROLES: Record<number, Action[]> = {
  1: ['read', 'write', 'delete'],
  2: ['read', 'write'],
  3: ['read'],
  4: ['read', 'write', 'delete'],
  5: ['read'],
}
const ROBOT_ACTIONS: Record<string, Action> = {
  'repository pull': 'read',
  'repository push': 'write',
  'repository delete': 'delete',
  'artifact delete': 'delete',
}

/** `mode`: how people log in to Harbor. */
export async function harborPeople(http: SourceHttp, mode: string): Promise<SourcePeople> {
  const kind = mode === 'db_auth' ? 'person' : 'external'
  const accounts = await allOf(harborList(http, 'users', user))
  // Harbor does not list its first administrator.
  const users = accounts.map(
    ({ user_id: id, username: name, email, sysadmin_flag: admin }): SourceUser => ({
      name,
      id,
      kind,
      email,
      admin,
      groups: [],
    }),
  )
  const projects = await listProjects(http)
  const robots = await allOf(harborList(http, 'robots', robot))
  const [rights, groups, losses]: [SourceRight[], Set<string>, Set<string>] = [[], new Set(), new Set()]
  for (const { project_id: id, name: repository } of projects) {
    robots.push(
      ...(await allOf(harborList(http, `robots?q=${encodeURIComponent(`Level=project,ProjectID=${id}`)}`, robot))),
    )
    for await (const { entity_name: name, entity_type, role_id } of harborList(
      http,
      `projects/${id}/members`,
      member,
    )) {
      if (entity_type === 'g') groups.add(name)
      if (role_id === PROJECT_ADMINISTRATOR)
        losses.add(
          `The project administrator ${name} reads, publishes and deletes, and no longer changes settings or members.`,
        )
      const holder = { kind: entity_type === 'g' ? ('group' as const) : ('user' as const), name }
      rights.push({ holder, repository, actions: ROLES[role_id] ?? [], origin: `a role in ${repository}` })
    }
  }
  for (const { id, name, disable, expires_at: end = -1, permissions } of robots) {
    users.push({ name, id, kind: 'robot', disabled: disable || (end > 0 && end * 1000 < Date.now()), groups: [] })
    losses.add(
      'Robots keep their names and secrets once "cairn import secrets" has their hashes. Only their rights to pull, push and delete come along.',
    )
    for (const { name: repository } of projects) {
      const own = permissions.filter(
        (one) => one.kind === 'project' && (one.namespace === '*' || one.namespace === repository),
      )
      const actionsWith = (isDenied: boolean) =>
        own
          .flatMap((one) => one.access)
          .flatMap(
            ({ resource, action, effect }) =>
              ((effect === 'deny') === isDenied && ROBOT_ACTIONS[`${resource} ${action}`]) || [],
          )
      const actions = actionsWith(false).filter((action) => !actionsWith(true).includes(action))
      rights.push({ holder: { kind: 'user', name }, repository, actions, origin: `the robot ${name}` })
    }
  }
  return { users, groups: [...groups].map((name) => ({ name, isExternal: true })), rights, losses: [...losses] }
}
