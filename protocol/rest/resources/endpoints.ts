/** Joins the operations of a resource with their handlers. Each operation needs one, and its types follow from the description. */
import type { z } from 'zod'
import type { ApiEndpoint, EndpointHandler, Method, TypedEndpoint } from '../api/endpoint.js'
import { API } from '../api/reads.js'
import { bodyOf, type ChangesOf, type ResourceFields, type ValuesOf } from './field.js'
import { type OperationName, operationOf, type Resource } from './resource.js'

export type OperationHandlers<R extends Resource> = {
  [N in OperationName<R>]: EndpointHandler<
    RouteOf<R, N>,
    R['access']['read' | 'change'],
    R['operations'][N] extends { query: infer Q } ? z.output<Q> : undefined,
    BodyOf<R, N>,
    ReplySchemaOf<R, N>
  >
}

/** The endpoint of an operation. Its body is typed by its values, since the schema is put together at run time. */
export type OperationEndpoint<R extends Resource, N extends OperationName<R>> = N extends unknown
  ? RouteOf<R, N> extends `${infer M extends Method} ${infer P}`
    ? TypedEndpoint<M, `${typeof API}${P}`, QuerySchemaOf<R, N>, BodySchemaOf<R, N>, ReplySchemaOf<R, N>>
    : never
  : never

// These types say for the compiler what `operationOf` fills in.
type RouteOf<R extends Resource, N extends OperationName<R>> = R['operations'][N] extends {
  route: infer Route extends string
}
  ? Route
  : N extends keyof StandardRoutes<R>
    ? StandardRoutes<R>[N]
    : `POST ${PathOfOne<R>}/${N}`

interface StandardRoutes<R extends Resource> {
  list: `GET ${R['path']}`
  create: `POST ${R['path']}`
  get: `GET ${PathOfOne<R>}`
  update: `PATCH ${PathOfOne<R>}`
  delete: `DELETE ${PathOfOne<R>}`
}

type PathOfOne<R extends Resource> = `${R['path']}/{${R['key']}}`

type QuerySchemaOf<R extends Resource, N extends OperationName<R>> = R['operations'][N] extends { query: infer Q }
  ? Q
  : undefined

type BodySchemaOf<R extends Resource, N extends OperationName<R>> =
  BodyOf<R, N> extends undefined ? undefined : z.ZodType<BodyOf<R, N>, Partial<BodyOf<R, N>>>

type BodyOf<R extends Resource, N extends OperationName<R>> = R['operations'][N] extends {
  fields: infer F extends ResourceFields
}
  ? ValuesOf<F>
  : Standard<N, { create: ValuesOf<R['fields']>; update: Omit<ChangesOf<R['fields']>, R['key']> }, undefined>

export type ReplySchemaOf<R extends Resource, N extends OperationName<R>> = R['operations'][N] extends {
  reply: infer Reply
}
  ? Reply
  : Standard<N, { list: R['list']; delete: 'empty' }, R['shape']>

type Standard<N, ByName, Otherwise> = N extends keyof ByName ? ByName[N] : Otherwise

export function endpointsOf<R extends Resource>(
  resource: R,
  handlers: NoInfer<OperationHandlers<R>>,
): OperationEndpoint<R, OperationName<R>>[] {
  // This cast is safe because serve.ts passes only values that the path, the schemas and the access requirement have validated.
  const untyped = handlers as unknown as Record<string, ApiEndpoint['handle']>
  const endpoints = Object.entries(untyped).map(([name, handle]): ApiEndpoint => {
    const { id, method, path, summary, access, query, fields, reply } = operationOf<Resource>(resource, name)
    return {
      name: id,
      method,
      path: `${API}${path}`,
      summary,
      access,
      asks: false,
      query,
      body: fields && bodyOf(fields),
      reply,
      status: name === 'create' ? 201 : reply === 'empty' ? 204 : 200,
      handle: name === 'create' ? creating(resource, handle) : handle,
    }
  })
  // The types above repeat what `operationOf` computes.
  return endpoints as OperationEndpoint<R, OperationName<R>>[]
}

/** Names the new resource in the audit trail, even if it is refused, and tells the client where it is. */
function creating({ path, key, operations }: Resource, handle: ApiEndpoint['handle']): ApiEndpoint['handle'] {
  const keyIn = (value: unknown): unknown => Reflect.get(Object(value), key)
  return async (call) => {
    const wanted = keyIn(call.body)
    if (typeof wanted === 'string') call.note.created = wanted
    const reply = await handle(call)
    call.note.created = String(keyIn(reply))
    if (operations.get) call.response.headers.location = `${API}${path}/${encodeURIComponent(call.note.created)}`
    return reply
  }
}
