/** Groups, which give the same rights to all their members. Administrators change them, and auditors can read them. */
import { z } from 'zod'
import { pageOf, pageQuery } from '../shapes/page.js'
import { time } from '../shapes/time.js'
import type { ResourceField } from './field.js'
import type { ListedResource } from './resource.js'

const name = z
  .string()
  .min(1)
  .max(128)
  .regex(/^[^\p{Cc}/]+$/u, 'a group name has no control characters and no slash')
  .refine((typed) => typed !== '.' && typed !== '..', 'a group cannot be named "." or "..", which no URL can address')
const text = z.string().max(4000)

/** The description that groups and roles have. */
export const description = {
  type: text.default(''),
  option: '--description <text>',
  label: 'Description',
  isProse: true,
} as const satisfies ResourceField

const listed = z
  .object({
    name: z.string(),
    description: z.string(),
    members: z.number().meta({ description: 'Number of members' }),
    created_at: time.nullable().meta({
      description:
        'Null for a group that exists only through its members, for example one assigned by an identity provider',
    }),
  })
  .meta({ id: 'Group' })

export const groupResource = {
  name: 'groups',
  noun: 'group',
  path: '/groups',
  key: 'name',
  fields: { name: { type: name, label: 'Name' }, description },
  shape: listed.extend({ members: z.array(z.string()) }).meta({ id: 'GroupDetail' }),
  list: pageOf(listed),
  columns: { Name: 'name', Members: 'members', Description: 'description' },
  access: { read: 'auditor', change: 'administrator' },
  operations: {
    list: { summary: 'Lists all groups', query: pageQuery },
    create: 'Creates a group',
    get: 'Returns one group with its members',
    update: {
      summary: 'Changes the description of a group',
      fields: { description: { ...description, type: text } },
    },
    delete: 'Removes a group and its grants. Its members keep their accounts',
    add_member: {
      route: 'PUT /groups/{name}/members/{username}',
      summary: 'Adds a user to a group',
      reply: 'empty',
      audit: 'add {username} to the group {name}',
    },
    remove_member: {
      route: 'DELETE /groups/{name}/members/{username}',
      summary: 'Removes a user from a group',
      reply: 'empty',
      audit: 'remove {username} from the group {name}',
    },
  },
} as const satisfies ListedResource<z.output<typeof listed>>
