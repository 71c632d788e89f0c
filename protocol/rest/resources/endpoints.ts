/** Joins the operations of a resource with their handlers. Each operation needs one, and its types follow from the description. */
import type { z } from 'zod'
import type { ApiEndpoint, EndpointHandler } from '../api/endpoint.js'
import { API } from '../api/reads.js'
import { bodyOf, type ChangesOf, type ResourceFields, type ValuesOf } from './field.js'
import { type OperationName, operationOf, type Resource } from './resource.js'

export type OperationHandlers<R extends Resource> = {
  [N in OperationName<R>]: EndpointHandler<
    PathOf<R, N>,
    R['access']['read' | 'change'],
    R['operations'][N] extends { query: infer Q } ? z.output<Q> : undefined,
    BodyOf<R, N>,
    ReplyOf<R, N>
  >
}

// These types say for the compiler what `operationOf` fills in.
type PathOf<R extends Resource, N extends OperationName<R>> = R['operations'][N] extends {
  route: infer P extends string
}
  ? P
  : N extends 'list' | 'create'
    ? R['path']
    : `${R['path']}/{${R['key']}}`

type BodyOf<R extends Resource, N extends OperationName<R>> = R['operations'][N] extends {
  fields: infer F extends ResourceFields
}
  ? ValuesOf<F>
  : Standard<N, { create: ValuesOf<R['fields']>; update: Omit<ChangesOf<R['fields']>, R['key']> }, undefined>

type ReplyOf<R extends Resource, N extends OperationName<R>> = R['operations'][N] extends { reply: infer Reply }
  ? Reply
  : Standard<N, { list: R['list']; delete: 'empty' }, R['shape']>

type Standard<N, ByName, Otherwise> = N extends keyof ByName ? ByName[N] : Otherwise

export function endpointsOf<R extends Resource>(resource: R, handlers: NoInfer<OperationHandlers<R>>): ApiEndpoint[] {
  // This cast is safe because serve.ts passes only values that the path, the schemas and the access requirement have validated.
  const untyped = handlers as unknown as Record<string, ApiEndpoint['handle']>
  return Object.entries(untyped).map(([name, handle]) => {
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
