/**
 * The description of a resource: its fields, its table and its operations. REST (endpoints.ts), commands, plain pages and audit sentences
 * are derived from it. It holds no behaviour, and a resource without access requirements does not compile.
 */
import type { z } from 'zod'
import type { AccessRequirement } from '../api/access-requirement.js'
import { optionalFields, type ResourceFields } from './field.js'

export type RouteMethod = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

export interface Resource {
  /** The first word of operation ids and audit actions, such as 'stages'. */
  readonly name: string
  /** What people call one of them, such as 'stage'. */
  readonly noun: string
  /** The collection, below /api/v1. It may lie below another resource, such as '/webhooks/{name}/deliveries'. */
  readonly path: `/${string}`
  /** The property that tells one from another. It is a parameter of paths, and cannot be changed. */
  readonly key: string
  /** What `create` takes, and what `update` can change. */
  readonly fields: ResourceFields
  /** One of them in a reply. */
  readonly shape: z.ZodType
  /** The reply of `list`. */
  readonly list: z.ZodType
  /** `read` holds for every GET, and `change` for all other operations. */
  readonly access: { readonly read: AccessRequirement; readonly change: AccessRequirement }
  /** A text is the summary of an operation that needs nothing else. */
  readonly operations: Readonly<Record<string, string | Operation>>
}

/** A resource with the table in which commands and pages list it. */
export interface ListedResource<Item> extends Resource {
  readonly list: z.ZodType<{ items: Item[]; next?: string | null }>
  /** Titles, each with the property that it shows, or with a function that returns the text of the cell. */
  readonly columns: Readonly<Record<string, (keyof Item & string) | ((item: Item) => string | null)>>
}

/** `list`, `create`, `get`, `update` and `delete` have their usual routes. Any other is by default a POST, such as /leases/{id}/end. */
export interface Operation {
  /** Begins with a verb, such as 'Creates a stage'. */
  readonly summary: string
  /** The method, and the path below /api/v1. */
  readonly route?: `${RouteMethod} /${string}`
  /** Replaces the requirement of the resource. */
  readonly access?: AccessRequirement
  /** The fields of the body. */
  readonly fields?: ResourceFields
  readonly query?: z.ZodObject
  /** Default: the shape of the resource. */
  readonly reply?: z.ZodType | 'empty'
  /**
   * The phrase for the audit trail, where the operation's name and the noun do not say it well: 'add {username} to the group {name}'.
   * Braces name parameters of the path, or details of the entry.
   */
  readonly audit?: string
}

export interface CompleteOperation extends Operation {
  /** The operation id and audit action, such as 'stages.create'. */
  readonly id: string
  readonly access: AccessRequirement
  readonly method: RouteMethod
  readonly path: string
  readonly reply: z.ZodType | 'empty'
}

export type OperationName<R extends Resource> = keyof R['operations'] & string

/** Returns an operation with everything that its description leaves out. */
export function operationOf<R extends Resource>(resource: R, name: OperationName<R>): CompleteOperation {
  const id = `${resource.name}.${name}`
  const described = resource.operations[name]
  if (described === undefined) throw new Error(`There is no operation ${id}`)
  const own = typeof described === 'string' ? { summary: described } : described
  const operation = { reply: resource.shape, ...defaultsOf(resource, name), ...own }
  const [method, path] = operation.route.split(' ') as [RouteMethod, string]
  return { access: resource.access[method === 'GET' ? 'read' : 'change'], ...operation, id, method, path }
}

/** The fields that `update` can change. */
export function changeableFields({ fields, key }: Resource): ResourceFields {
  const { [key]: _, ...others } = fields
  return others
}

type OperationDefaults = Required<Pick<Operation, 'route'>> & Pick<Operation, 'fields' | 'reply'>

function defaultsOf(resource: Resource, name: string): OperationDefaults {
  const { path, key, fields, list } = resource
  const one = `${path}/{${key}}` as const
  const standard: Record<string, OperationDefaults> = {
    list: { route: `GET ${path}`, reply: list },
    create: { route: `POST ${path}`, fields },
    get: { route: `GET ${one}` },
    update: { route: `PATCH ${one}`, fields: optionalFields(changeableFields(resource)) },
    delete: { route: `DELETE ${one}`, reply: 'empty' },
  }
  return standard[name] ?? { route: `POST ${one}/${name}` }
}
