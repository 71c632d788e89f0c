/** Groups and custom roles. Administrators change them; auditors can read groups. */
import { z } from 'zod'
import { type ApiEndpoint, endpoint } from '../../../protocol/api/endpoint.js'
import { pageFrom, pageQuery } from '../../../protocol/api/page.js'
import { API } from '../../../protocol/api/reads.js'
import { groupDetailShape, groupList, roleList, roleShape } from '../../../protocol/api/shapes/groups.js'
import { actions } from '../../../protocol/api/shapes.js'
import type { Group, Groups } from './groups.js'
import type { Roles } from './roles.js'

const groupName = z
  .string()
  .min(1)
  .max(128)
  .regex(/^[^\p{Cc}/]+$/u, 'a group name has no control characters and no slash')
const roleName = z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, 'must be 1 to 63 of a-z, 0-9, ".", "_" and "-"')
const description = z.string().max(4000)
const actionList = z
  .array(actions)
  .min(1)
  .transform((list) => [...new Set(list)])

export function groupEndpoints({ accounts: { groups } }: { accounts: { groups: Groups } }): ApiEndpoint[] {
  return [
    endpoint({
      name: 'groups.list',
      method: 'GET',
      path: `${API}/groups`,
      summary: 'Lists all groups',
      access: 'auditor',
      query: pageQuery,
      reply: groupList,
      handle: async ({ query }) => {
        const { items, next } = pageFrom(groups.list(), (group) => group.name, query)
        return { items: items.map((group) => ({ ...groupJson(group), members: group.members.length })), next }
      },
    }),
    endpoint({
      name: 'groups.create',
      method: 'POST',
      path: `${API}/groups`,
      summary: 'Creates a group',
      access: 'administrator',
      body: z.strictObject({ name: groupName, description: description.default('') }),
      reply: groupDetailShape,
      status: 201,
      handle: async ({ body, principal, response, note }) => {
        note.created = body.name
        response.headers.location = `${API}/groups/${encodeURIComponent(body.name)}`
        return groupJson(await groups.create(body.name, body.description, principal.name))
      },
    }),
    endpoint({
      name: 'groups.get',
      method: 'GET',
      path: `${API}/groups/{name}`,
      summary: 'Returns one group with its members',
      access: 'auditor',
      reply: groupDetailShape,
      handle: async ({ params }) => groupJson(groups.get(params.name)),
    }),
    endpoint({
      name: 'groups.update',
      method: 'PATCH',
      path: `${API}/groups/{name}`,
      summary: "Changes a group's description",
      access: 'administrator',
      body: z.strictObject({ description }),
      reply: groupDetailShape,
      handle: async ({ params, body, principal }) =>
        groupJson(await groups.describe(params.name, body.description, principal.name)),
    }),
    endpoint({
      name: 'groups.delete',
      method: 'DELETE',
      path: `${API}/groups/{name}`,
      summary: 'Removes a group and its grants. Its members keep their accounts',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => groups.remove(params.name, principal.name),
    }),
    endpoint({
      name: 'groups.add_member',
      method: 'PUT',
      path: `${API}/groups/{name}/members/{username}`,
      summary: 'Adds a user to a group',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => groups.setMember(params.name, params.username, true, principal.name),
    }),
    endpoint({
      name: 'groups.remove_member',
      method: 'DELETE',
      path: `${API}/groups/{name}/members/{username}`,
      summary: 'Removes a user from a group',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => groups.setMember(params.name, params.username, false, principal.name),
    }),
  ]
}

export function roleEndpoints({ accounts: { roles } }: { accounts: { roles: Roles } }): ApiEndpoint[] {
  return [
    endpoint({
      name: 'roles.list',
      method: 'GET',
      path: `${API}/roles`,
      summary: 'Lists the built-in roles, followed by the custom ones',
      access: 'authenticated',
      reply: roleList,
      handle: async () => ({
        items: roles.list().map(({ name, description: text, actions: named, builtIn }) => ({
          name,
          description: text,
          actions: named,
          is_built_in: builtIn,
        })),
      }),
    }),
    endpoint({
      name: 'roles.create',
      method: 'POST',
      path: `${API}/roles`,
      summary: 'Creates a role',
      access: 'administrator',
      body: z.strictObject({ name: roleName, description: description.default(''), actions: actionList }),
      reply: roleShape,
      status: 201,
      handle: async ({ body, principal, note }) => {
        note.created = body.name
        const { name, description: text, actions: named } = await roles.create(body, principal.name)
        return { name, description: text, actions: named, is_built_in: false }
      },
    }),
    endpoint({
      name: 'roles.update',
      method: 'PATCH',
      path: `${API}/roles/{name}`,
      summary: 'Changes a custom role for everyone who has it',
      access: 'administrator',
      body: z.strictObject({ description: description.optional(), actions: actionList.optional() }),
      reply: roleShape,
      handle: async ({ params, body, principal }) => {
        const { name, description: text, actions: named } = await roles.update(params.name, body, principal.name)
        return { name, description: text, actions: named, is_built_in: false }
      },
    }),
    endpoint({
      name: 'roles.delete',
      method: 'DELETE',
      path: `${API}/roles/{name}`,
      summary: 'Removes a custom role that is not in use',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => roles.remove(params.name, principal.name),
    }),
  ]
}

function groupJson({ name, description: text, createdAt, members }: Group): z.input<typeof groupDetailShape> {
  return { name, description: text, members, created_at: createdAt ?? null }
}
