/**
 * The pages' only access to data: the REST interface, called in process on behalf of the visitor. REST makes every decision, validates
 * every input and writes the audit trail. Requests that change something are available only to a form that was rendered for the visitor's
 * session.
 */
import type { z } from 'zod'
import type { Reply } from '../protocol/http/reply.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { kindOf } from '../protocol/http/status.js'
import { type Api, type ApiReply, QUERY } from '../protocol/rest/api/serve.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import type { ConsoleAccounts, Visitor } from './console-accounts.js'

type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | typeof QUERY
export type RestQuery = Record<string, string | undefined>

/** Read access. Every method throws a `RegistryError` when REST refuses the request. */
export interface RestReader {
  get<T>(path: string, schema: z.ZodType<T>, query?: RestQuery): Promise<T>
  /** Returns undefined if the resource does not exist or is hidden from this visitor. */
  find<T>(path: string, schema: z.ZodType<T>, query?: RestQuery): Promise<T | undefined>
  /** Asks a question that is too long for a URL. Endpoints that change something refuse it. */
  ask<T>(path: string, schema: z.ZodType<T>, body: object): Promise<T>
  /** The whole reply, for downloads. */
  raw(path: string, query?: RestQuery): Promise<Reply>
}

/** Read and write access. `send` returns undefined for a reply without a body. Text is sent as it is, everything else as JSON. */
export interface RestClient extends RestReader {
  /** Sends a file, with fields in the query. Default: by PUT. */
  upload(path: string, query: RestQuery, content: AsyncIterable<Uint8Array>, method?: 'POST'): Promise<unknown>
  send(
    method: Exclude<Method, 'GET' | typeof QUERY>,
    path: string,
    body?: object | string,
    query?: RestQuery,
  ): Promise<unknown>
}

export function restReader(api: Api, request: HttpRequest, visitor: Visitor): RestReader {
  const get = async <T>(path: string, schema: z.ZodType<T>, query: RestQuery = {}) =>
    schema.parse(documentOf(await call(api, request, visitor, { method: 'GET', path, query })))
  const find = async <T>(path: string, schema: z.ZodType<T>, query?: RestQuery) => {
    try {
      return await get(path, schema, query)
    } catch (error) {
      if (error instanceof RegistryError && (error.kind === 'forbidden' || error.kind === 'missing')) return undefined
      throw error
    }
  }
  return {
    get,
    find,
    ask: async (path, schema, body) =>
      schema.parse(documentOf(await call(api, request, visitor, { method: QUERY, path, query: {}, body }))),
    raw: (path, query = {}) => call(api, request, visitor, { method: 'GET', path, query }),
  }
}

/** Throws `forbidden` for a form that was not rendered for the visitor's session, or that comes from another origin. */
export function restClient(
  { rest, console }: { rest: Api; console: Pick<ConsoleAccounts, 'demandOwn'> },
  request: HttpRequest,
  visitor: Visitor,
  form: URLSearchParams,
): RestClient {
  console.demandOwn(request, visitor, form.get('csrf') ?? '')
  return {
    ...restReader(rest, request, visitor),
    upload: async (path, query, body, method) =>
      documentOf(await relay(rest, partOf(request, body), visitor, { method: method ?? 'PUT', path, query })),
    send: async (method, path, body, query = {}) =>
      documentOf(await call(rest, request, visitor, { method, path, query, body })),
  }
}

/** Builds a REST path. Each value becomes exactly one segment; a value that would add segments is refused. */
export function api(parts: TemplateStringsArray, ...values: string[]): string {
  return `/api/v1${String.raw({ raw: parts }, ...values.map(segment))}`
}

/** Builds a REST path that ends with the path of a file, which may have any number of segments. */
export function apiBelow(parts: TemplateStringsArray, ...values: string[]): string {
  const last = values.length - 1
  const encoded = values.map((value, i) => (i === last ? value.split('/').map(segment).join('/') : segment(value)))
  return `/api/v1${String.raw({ raw: parts }, ...encoded)}`
}

function segment(value: string): string {
  if (value === '' || value === '.' || value === '..' || value.includes('/'))
    throw new RegistryError('invalid', value === '' ? 'A name is missing' : `${value} cannot be a name here`)
  return encodeURIComponent(value)
}

/** Sends the body of the page's request to REST as it is. */
export async function relay(
  rest: Api,
  request: HttpRequest,
  { principal }: Visitor,
  { method, path, query = {} }: { method: Method; path: string; query?: RestQuery },
): Promise<Reply> {
  const { id, headers, length, body, signal, remote, origin, prefix } = request
  const kept = ['origin', 'sec-fetch-site', 'user-agent', 'content-type']
  const inner = {
    id,
    method,
    path,
    query: queryOf(query),
    length,
    body,
    signal,
    remote,
    origin,
    prefix,
    headers: new Map([...headers].filter(([name]) => kept.includes(name))),
  }
  const reply = await rest(inner, principal)
  if (!reply) throw new RegistryError('missing', `There is nothing at ${path}`)
  return reply
}

/** The request with one part of its form as the body. */
function partOf(request: HttpRequest, body: AsyncIterable<Uint8Array>): HttpRequest {
  const { id, method, path, query, signal, remote, origin, prefix } = request
  const headers = [...request.headers].filter(([name]) => name !== 'content-type' && name !== 'content-length')
  return { id, method, path, query, headers: new Map(headers), length: undefined, body, signal, remote, origin, prefix }
}

interface Call {
  method: Method
  path: string
  query: RestQuery
  body?: object | string | undefined
}

async function call(
  rest: Api,
  request: HttpRequest,
  { principal }: Visitor,
  { method, path, query, body }: Call,
): Promise<ApiReply> {
  const isText = typeof body === 'string'
  const bytes = body === undefined ? undefined : Buffer.from(isText ? body : JSON.stringify(body))
  // REST also checks where the page's request came from. The cookie is not passed on.
  const headers = ['origin', 'sec-fetch-site', 'user-agent', 'x-forwarded-for', 'forwarded'].flatMap(
    (name): [string, string][] => {
      const value = request.headers.get(name)
      return value === undefined ? [] : [[name, value]]
    },
  )
  const inner: HttpRequest = {
    id: request.id,
    method,
    path,
    query: queryOf(query),
    headers: new Map(bytes ? [...headers, ['content-type', isText ? 'text/plain' : 'application/json']] : headers),
    length: bytes?.length ?? 0,
    body: once(bytes),
    signal: request.signal,
    remote: request.remote,
    origin: request.origin,
    prefix: request.prefix,
  }
  const reply = await rest(inner, principal, true)
  if (!reply) throw new RegistryError('missing', `There is nothing at ${path}`)
  if (reply.status >= 400)
    throw new RegistryError(kindOf(reply.status) ?? 'invalid', `The request was refused with ${reply.status}`)
  return reply
}

/** Replies of other parts, such as that of a format to an upload, are texts. */
function documentOf({ value, body }: ApiReply): unknown {
  return typeof body === 'string' && body !== '' ? JSON.parse(body) : value
}

/** Omits empty form fields from the query. */
export function queryOf(query: RestQuery): string {
  const given = Object.entries(query).flatMap(([name, value]): [string, string][] => (value ? [[name, value]] : []))
  return new URLSearchParams(given).toString()
}

async function* once(bytes: Uint8Array | undefined): AsyncGenerator<Uint8Array, void, undefined> {
  if (bytes) yield bytes
}
