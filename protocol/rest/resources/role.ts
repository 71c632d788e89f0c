/** Roles: named sets of actions. The built-in roles cannot be changed. */
import { z } from 'zod'
import { actions } from '../shapes/records.js'
import { description } from './group.js'
import type { ListedResource } from './resource.js'

const name = z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, 'must be 1 to 63 of a-z, 0-9, ".", "_" and "-"')
const actionList = z
  .array(actions)
  .min(1)
  .transform((list) => [...new Set(list)])

const shape = z
  .object({ name: z.string(), description: z.string(), actions: z.array(actions), is_built_in: z.boolean() })
  .meta({ id: 'Role' })

export type ShownRole = z.output<typeof shape>

export const roleResource = {
  name: 'roles',
  noun: 'role',
  path: '/roles',
  key: 'name',
  fields: {
    name: { type: name, label: 'Name' },
    description,
    actions: { type: actionList, option: '--action <action...>', hint: 'One or more actions that the role allows' },
  },
  shape,
  list: z.object({ items: z.array(shape) }),
  columns: {
    Name: 'name',
    Actions: 'actions',
    Kind: (role) => (role.is_built_in ? 'built in' : 'own'),
    Description: 'description',
  },
  access: { read: 'authenticated', change: 'administrator' },
  operations: {
    list: 'Lists the built-in roles, followed by the custom ones',
    create: 'Creates a role',
    update: 'Changes a custom role for everyone who has it',
    delete: 'Removes a custom role that is not in use',
  },
} as const satisfies ListedResource<ShownRole>
