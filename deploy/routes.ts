/**
 * The routes of REST with the types of their requests and replies. The compiler infers them from the primary's own endpoints, so nothing is
 * declared twice, and a command that names a route, a parameter or a field that the server lacks does not compile. Only types are imported.
 */
import type { z } from 'zod'
import type { PrimaryEndpoint } from '../primary/rest.js'
import type { ApiEndpoint, PathParameters } from '../protocol/rest/api/endpoint.js'

type NameOf<E extends ApiEndpoint> = E['path'] extends `/api/v1${infer Path}` ? `${E['method']} ${Path}` : never
type Schemas = { [E in PrimaryEndpoint as NameOf<E>]: E extends { schemas?: infer S } ? S : never }

/** A method and a path below /api/v1, as the endpoint spells it: 'POST /leases/{id}/renew'. */
export type RestRoute = keyof Schemas

/** The routes whose reply is no JSON document, such as a download or a stream of lines. */
export type RawRoute = { [R in RestRoute]: Schemas[R]['reply'] extends 'raw' ? R : never }[RestRoute]

export type JsonRoute = Exclude<RestRoute, RawRoute>

/** The server sends what a handler returns without parsing it, so a reply has the input type of its schema. */
export type ReplyBy<Schema> = Schema extends z.ZodType ? z.input<Schema> : undefined

export type ReplyOf<R extends RestRoute> = ReplyBy<Schemas[R]['reply']>

/** The routes whose reply has `items`, and `next` if there are more pages. */
export type ListRoute = { [R in JsonRoute]: ReplyOf<R> extends { items: unknown } ? R : never }[JsonRoute]

/** An entry of a reply that is a list. */
export type ItemIn<Reply> = Reply extends { items: readonly (infer Item)[] } ? Item : never

export type ItemOf<R extends RestRoute> = ItemIn<ReplyOf<R>>

/** The compiler checks the names of the fields. Their values come from the user, and the server checks them. */
type Named<Schema, Value> = Schema extends z.ZodType<unknown, infer Input> ? { [Name in keyof Input]: Value } : never

export type QueryValue = string | number | boolean | undefined

export type QueryOf<R extends RestRoute> = Named<Schemas[R]['query'], QueryValue>

export type RequestBodyOf<R extends RestRoute> = Named<Schemas[R]['body'], unknown>

export type StreamedBody = Uint8Array | string | AsyncIterable<Uint8Array>

/** The parameters of the path by their names, the query, and the body. An endpoint that reads a stream gets `content` instead of `body`. */
export type RequestOf<R extends RestRoute> = PathParameters<R> & {
  query?: QueryOf<R>
  body?: RequestBodyOf<R>
  content?: Schemas[R]['body'] extends 'stream' ? StreamedBody : never
}
