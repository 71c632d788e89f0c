/** REST endpoints for groups and roles. */
import { endpointsOf } from '../../../protocol/rest/resources/endpoints.js'
import { groupResource } from '../../../protocol/rest/resources/group.js'
import { roleResource, type ShownRole } from '../../../protocol/rest/resources/role.js'
import { replyFrom } from '../../../protocol/rest/resources/stored.js'
import { pageFrom } from '../../../protocol/rest/shapes/page.js'
import type { Group, Groups } from './groups.js'
import type { RoleDraft, Roles } from './roles.js'

export function groupEndpoints({ accounts: { groups } }: { accounts: { groups: Groups } }) {
  const json = (group: Group) => replyFrom(groupResource.shape, group)
  return endpointsOf(groupResource, {
    list: async ({ query }) => {
      const { items, next } = pageFrom(groups.list(), (group) => group.name, query)
      return { items: items.map((group) => ({ ...json(group), members: group.members.length })), next }
    },
    create: async ({ body, principal }) => json(await groups.create(body.name, body.description, principal.name)),
    get: async ({ params }) => json(groups.get(params.name)),
    update: async ({ params, body, principal }) =>
      json(await groups.describe(params.name, body.description, principal.name)),
    delete: ({ params, principal }) => groups.remove(params.name, principal.name),
    add_member: ({ params, principal }) => groups.setMember(params.name, params.username, true, principal.name),
    remove_member: ({ params, principal }) => groups.setMember(params.name, params.username, false, principal.name),
  })
}

export function roleEndpoints({ accounts: { roles } }: { accounts: { roles: Roles } }) {
  const json = (role: RoleDraft, isBuiltIn = false): ShownRole => replyFrom(roleResource.shape, { ...role, isBuiltIn })
  return endpointsOf(roleResource, {
    list: async () => ({ items: roles.list().map((role) => json(role, role.builtIn)) }),
    create: async ({ body, principal }) => json(await roles.create(body, principal.name)),
    update: async ({ params, body, principal }) => json(await roles.update(params.name, body, principal.name)),
    delete: ({ params, principal }) => roles.remove(params.name, principal.name),
  })
}
