/**
 * A REST endpoint as a value: its name, who may call it, its input and its output. The same schemas validate requests and produce the
 * OpenAPI document. The access requirement has no default, so an endpoint without one does not compile.
 *
 * A function that makes endpoints declares no return type. The inferred one keeps each route with its schemas, and the commands take the
 * types of their requests and replies from it (deploy/routes.ts).
 */
import type { z } from 'zod'
import type { ProjectRecord } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import type { AccessRequirement } from './access-requirement.js'

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

type ParameterName<S extends string> = S extends `${infer N}*` ? N : S
/** Parameters of a path such as '/api/v1/repositories/{key}/artifacts/{path*}' (the star matches any number of segments). */
export type PathParameters<P extends string> = P extends `${string}{${infer N}}${infer Rest}`
  ? { readonly [K in ParameterName<N>]: string } & PathParameters<Rest>
  : unknown

/** `empty`: no body. `raw`: the handler creates the whole reply (bytes, a page). */
export type EndpointOutput = z.ZodType | 'empty' | 'raw'
/** `stream`: the handler reads the body itself. */
export type EndpointInput = z.ZodObject | 'stream' | undefined

type In<B> = B extends z.ZodType ? z.output<B> : undefined
type Answer<R> = R extends z.ZodType ? Promise<z.input<R>> : R extends 'raw' ? Promise<Reply> : Promise<void>

export interface EndpointCall<P, Q, B> {
  readonly params: P
  readonly query: Q
  readonly body: B
  readonly principal: Principal
  readonly request: HttpRequest
  /** The handler changes this if the default status or headers do not fit. */
  readonly response: { status: number; headers: Record<string, string> }
  /** Details for the audit trail, in addition to principal, action and object. Never a secret. */
  readonly note: Record<string, string | number | boolean | null>
}

/** What an endpoint does with a request that has passed its access requirement and its schemas. */
export type EndpointHandler<P extends string, A extends AccessRequirement, Query, Body, R> = (
  call: EndpointCall<PathParameters<P>, Query, Body> & On<A>,
) => Answer<R>

type On<A extends AccessRequirement> = A extends { repository: string }
  ? { readonly repository: RepositoryRecord }
  : A extends { project: string }
    ? { readonly project: ProjectRecord }
    : unknown

export interface EndpointDefinition<
  M extends Method,
  P extends string,
  A extends AccessRequirement,
  Q extends z.ZodObject | undefined,
  B extends EndpointInput,
  R extends EndpointOutput,
> {
  /** `noun.verb`: operation id and audit action. */
  readonly name: string
  readonly method: M
  readonly path: P
  readonly summary: string
  readonly access: A
  /** The endpoint is a query that changes nothing, but whose input is too large for a URL. A node answers it itself. */
  readonly asks?: boolean
  readonly query?: Q
  /** Unknown fields are rejected. */
  readonly body?: B
  readonly reply: R
  /** Status of a successful reply. Default 200, or 204 if it is empty. */
  readonly status?: number
  readonly handle: EndpointHandler<P, A, In<Q>, In<B>, R>
}

/** An endpoint without its specific types, so that endpoints can be put into a list. */
export interface ApiEndpoint {
  readonly name: string
  readonly method: Method
  readonly path: string
  readonly summary: string
  readonly access: AccessRequirement
  readonly asks: boolean
  readonly query: z.ZodObject | undefined
  readonly body: EndpointInput
  readonly reply: EndpointOutput
  readonly status: number
  /** The action in the audit trail. Default: the name. */
  readonly auditAction?: string
  readonly isDeprecated?: true
  handle(ask: UntypedCall): Promise<unknown>
}

/** An endpoint whose type still tells its route and its schemas. */
export interface TypedEndpoint<M extends Method, P extends string, Q, B, R> extends ApiEndpoint {
  readonly method: M
  readonly path: P
  /** This property exists only for the compiler. */
  readonly schemas?: { query: Q; body: B; reply: R }
}

export type UntypedCall = EndpointCall<Record<string, string>, unknown, unknown> & {
  readonly repository?: RepositoryRecord
  readonly project?: ProjectRecord
}

export function endpoint<
  M extends Method,
  const P extends string,
  const A extends AccessRequirement,
  R extends EndpointOutput,
  Q extends z.ZodObject | undefined = undefined,
  B extends EndpointInput = undefined,
>(definition: EndpointDefinition<M, P, A, Q, B, R>): NoInfer<TypedEndpoint<M, P, Q, B, R>> {
  const { name, method, path, summary, access, asks = false, query, body, reply } = definition
  return {
    name,
    method,
    path,
    summary,
    access,
    asks,
    query,
    body,
    reply,
    status: definition.status ?? (reply === 'empty' ? 204 : 200),
    // This cast is safe because serve.ts passes only values that the path, the schemas and the access requirement have validated.
    handle: definition.handle as unknown as ApiEndpoint['handle'],
  }
}

/** The endpoint at its current and its former route. The audit trail records both under the former name, which people filter by. */
export function withFormerRoute<M extends Method, P extends string, Q, B, R, const Former extends string>(
  current: TypedEndpoint<M, P, Q, B, R>,
  name: string,
  path: Former,
): [TypedEndpoint<M, P, Q, B, R>, TypedEndpoint<M, Former, Q, B, R>] {
  const summary = `The former route of ${current.method} ${current.path}`
  return [
    { ...current, auditAction: name },
    { ...current, name, path, summary, isDeprecated: true },
  ]
}
