/**
 * HTTP client for the commands that talk to a registry. It has credentials for exactly one registry. A reply with an error status is thrown
 * as a `RegistryError` with the server's own message; no reply at all is an error of the kind `unavailable`.
 *
 * REST is called by route (routes.ts). A reply is typed but not validated, because a registry of another version may send more fields or fewer.
 */

import type { PrimaryHealth } from '../primary/main.js'
import { CLIENT_HEADER } from '../protocol/contract/wire/client-offer.js'
import { deadline } from '../protocol/runtime/deadline.js'
import { type ErrorKind, RegistryError } from '../protocol/runtime/errors.js'
import { ProxyError } from '../protocol/runtime/outbound/proxy.js'
import { jsonIn } from '../protocol/runtime/reading/json-in.js'
import { connections } from './connections.js'
import { record } from './json-record.js'
import { methodOf, restPath } from './rest-path.js'
import type {
  ItemOf,
  JsonRoute,
  ListRoute,
  QueryValue,
  RawRoute,
  ReplyOf,
  RequestOf,
  RestRoute,
  StreamedBody,
} from './routes.js'
import { IS_SMALL_CLIENT } from './small-client/edition.js'
import { noteOffer } from './small-client/outdated.js'

export interface ClientOptions {
  /** Scheme and authority, without a trailing slash. */
  url: string
  token: string | undefined
  signal?: AbortSignal
  /** Default: the connections of this process, with its proxy. */
  send?: (url: string, init: RequestInit) => Promise<Response>
}

export interface RawRequest {
  headers?: Record<string, string>
  body?: StreamedBody
  /** Statuses besides 2xx that are returned instead of thrown. */
  accept?: readonly number[]
  signal?: AbortSignal
}

/** What `/health` tells. A node has `part`, `version` and `fleet`, too, and a server that is no Cairn may have none of it. */
export type HealthReport = Partial<PrimaryHealth>

interface CallOptions extends Omit<RawRequest, 'body' | 'signal'> {
  /** The time for the whole reply of `call`. null: no limit. Default: a minute. */
  deadlineMs?: number | null
}

/** The request may be left out if the path has no parameters. */
type RequestFor<R extends RestRoute> = R extends `${string}{${string}`
  ? [request: RequestOf<R> & CallOptions]
  : [request?: RequestOf<R> & CallOptions]

/** A request after the compiler has checked it. Its other properties are the parameters of the path. */
interface CheckedRequest extends CallOptions {
  query?: Record<string, QueryValue>
  body?: unknown
  content?: StreamedBody
}

/** The code of the error for a request that the primary's version of Cairn does not have. */
export const PRIMARY_TOO_OLD = 'primary_too_old'
/** Only this sentence tells an unknown route from a missing object, which has the same status and code. */
const UNKNOWN_ROUTE = 'There is nothing at this address'

const JSON_DEADLINE_MS = 60_000
const MAX_ERROR_BYTES = 64 * 1024
/** The changes that `cairn apply` reports can be four times as large as its files. */
const MAX_JSON_BYTES = 128 * 1024 * 1024
const MAX_MESSAGE_CHARACTERS = 500
const MAX_ENTRIES = 1_000_000
const KINDS: Readonly<Record<number, ErrorKind>> = {
  400: 'invalid',
  401: 'unauthenticated',
  403: 'forbidden',
  404: 'missing',
  405: 'unsupported',
  409: 'conflict',
  410: 'missing',
  412: 'precondition',
  413: 'too_large',
  416: 'range',
  429: 'throttled',
  502: 'upstream',
  503: 'unavailable',
  504: 'unavailable',
  507: 'over_quota',
}

export class Client {
  readonly url: string
  readonly #token: string | undefined
  readonly #signal: AbortSignal | undefined
  readonly #send: ClientOptions['send']

  constructor(options: ClientOptions) {
    this.url = options.url
    this.#token = options.token
    this.#signal = options.signal
    this.#send = options.send
  }

  /** Returns the reply as the server sent it, or undefined if it has no body. */
  call<R extends JsonRoute>(route: R, ...request: RequestFor<R>): Promise<ReplyOf<R>>
  call(route: JsonRoute, request: CheckedRequest = {}): Promise<unknown> {
    return this.#call(route, request)
  }

  /** The entries of a list from all of its pages, but no more than `most`. */
  all<R extends ListRoute>(route: R, ...request: [...RequestFor<R>, most?: number | undefined]): Promise<ItemOf<R>[]>
  async all(route: ListRoute, request: CheckedRequest = {}, most = MAX_ENTRIES): Promise<unknown[]> {
    const found: unknown[] = []
    let after: string | undefined
    do {
      const { items, next } = record(await this.#call(route, { ...request, query: { ...request.query, after } }))
      for (const item of Array.isArray(items) ? items : []) if (found.push(item) >= most) return found
      after = typeof next === 'string' ? next : undefined
    } while (after !== undefined)
    return found
  }

  /** Calls a route whose reply is a download or a stream. There is no deadline, and the caller has to read the body. */
  open<R extends RawRoute>(route: R, ...request: RequestFor<R>): Promise<Response>
  open(route: RawRoute, request: CheckedRequest = {}): Promise<Response> {
    return this.raw(methodOf(route), pathOf(route, request), rawRequestOf(request))
  }

  async health(): Promise<HealthReport> {
    return record(await this.#document('GET', '/health', {}, JSON_DEADLINE_MS))
  }

  #call(route: JsonRoute, request: CheckedRequest): Promise<unknown> {
    const { deadlineMs = JSON_DEADLINE_MS } = request
    return this.#document(methodOf(route), pathOf(route, request), rawRequestOf(request), deadlineMs)
  }

  async #document(method: string, path: string, request: RawRequest, deadlineMs: number | null): Promise<unknown> {
    const reply = await this.raw(method, path, {
      ...request,
      headers: { accept: 'application/json', ...request.headers },
      ...(deadlineMs !== null && { signal: deadline(deadlineMs) }),
    })
    const text = await readText(reply, MAX_JSON_BYTES)
    if (text === '') return undefined
    try {
      return JSON.parse(text)
    } catch (cause) {
      throw new RegistryError('upstream', `${this.url} does not seem to be a Cairn registry: its reply is not JSON`, {
        cause,
      })
    }
  }

  /** For files of repositories and other paths outside REST. It resolves when the headers have arrived, and the caller has to read the body. */
  async raw(method: string, path: string, request: RawRequest = {}): Promise<Response> {
    const signals = [request.signal, this.#signal].filter((signal) => signal !== undefined)
    const init: RequestInit & { duplex?: 'half' } = {
      method,
      headers: {
        ...request.headers,
        ...(IS_SMALL_CLIENT && { [CLIENT_HEADER]: '?' }),
        ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
      },
      // A redirect could send the credentials to another server. The REST API never redirects.
      redirect: 'manual',
      signal: AbortSignal.any(signals),
    }
    if (request.body !== undefined) {
      init.body = bodyOf(request.body)
      init.duplex = 'half'
    }
    const reply = await this.#fetch(path, init)
    noteOffer(this.url, reply.headers.get(CLIENT_HEADER))
    if (reply.ok || request.accept?.includes(reply.status)) return reply
    const isLogin = path.startsWith('/api/v1/auth/login') || path.startsWith('/api/v1/auth/oidc')
    const proxy = this.#send ? undefined : await connections.proxyTo(new URL(this.url))
    const text = await readText(reply, MAX_ERROR_BYTES).catch(() => '')
    const error = refusal(reply, text, this.url, this.#token === undefined && !isLogin, proxy?.url.host)
    const route = path.replace(/\?.*/s, '')
    // A repository at the root of the host answers for unknown routes, in the shape of its format.
    const isUnknown = error.message === UNKNOWN_ROUTE || text.includes(`There is no ${route.slice(1)} in `)
    if (!isUnknown || !path.startsWith('/api/v1/')) throw error
    const lacking = `${this.url} does not know ${method} ${route}`
    throw new RegistryError('missing', `The primary is older than this command, and must be upgraded: ${lacking}`, {
      code: PRIMARY_TOO_OLD,
    })
  }

  async #fetch(path: string, init: RequestInit): Promise<Response> {
    try {
      return await (this.#send?.(this.url + path, init) ?? connections.send(this.url + path, init))
    } catch (cause) {
      this.#signal?.throwIfAborted()
      const proxyError = [cause, cause instanceof Error && cause.cause].find((error) => error instanceof ProxyError)
      const reason = reasonOf(cause)
      const why = proxyError ? `. ${proxyError.message}` : ` (${reason})${hintFor(reason, this.url)}`
      throw new RegistryError('unavailable', `There is no reply from ${this.url}${why}`, { cause })
    }
  }
}

function pathOf(route: RestRoute, request: CheckedRequest): string {
  return restPath(route, request as RequestOf<RestRoute>)
}

function rawRequestOf({ body, content, headers = {}, accept = [] }: CheckedRequest): RawRequest {
  if (body === undefined) return { headers, accept, ...(content !== undefined && { body: content }) }
  return { headers: { 'content-type': 'application/json', ...headers }, accept, body: JSON.stringify(body) }
}

/** For `catch`, where a command can do without a reply that an older primary does not have. */
export function ifOlderPrimary(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.code === PRIMARY_TOO_OLD)) throw error
}

/** A list in a reply. It is empty if a registry of another version has not sent it, whatever its type says. */
export function listOf<Item>(list: readonly Item[] | null | undefined): readonly Item[] {
  return Array.isArray(list) ? list : []
}

/** Throws `upstream` for more than `limit` bytes. */
export async function readText(reply: Response, limit: number): Promise<string> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of bodyBytes(reply)) {
    size += chunk.length
    if (size > limit) throw new RegistryError('upstream', `The reply is larger than ${limit} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString('utf8')
}

export async function* bodyBytes(reply: Response): AsyncIterable<Uint8Array> {
  if (!reply.body) return
  try {
    for await (const chunk of reply.body) yield chunk
  } catch (cause) {
    throw new RegistryError('unavailable', `The connection was lost (${reasonOf(cause)})`, { cause })
  }
}

function bodyOf(body: StreamedBody): NonNullable<RequestInit['body']> {
  if (typeof body === 'string' || body instanceof Uint8Array) return body as NonNullable<RequestInit['body']>
  return ReadableStream.from(body) as NonNullable<RequestInit['body']>
}

function refusal(reply: Response, text: string, url: string, mayLogIn: boolean, proxy?: string): RegistryError {
  const document = record(jsonIn(text))
  const said = [document.detail, document.error, document.title].find((text) => typeof text === 'string' && text !== '')
  const answer = typeof said === 'string' ? printable(said) : foreignAnswer(reply.status, url, proxy)
  const sentence = reply.status === 401 && mayLogIn ? `${answer}. \`cairn login --url ${url}\` stores some` : answer
  const kind = KINDS[reply.status] ?? (reply.status >= 500 ? 'upstream' : 'invalid')
  // What the command line gave is as wrong if only the server notices it. The code 'usage' decides the exit code.
  const isUsage = reply.status === 400 && (document.code ?? 'invalid') === 'invalid'
  const code = isUsage ? 'usage' : document.code === 'usage' ? undefined : document.code
  const retryAfter = Number(reply.headers.get('retry-after'))
  return new RegistryError(kind, sentence, {
    ...(typeof code === 'string' ? { code } : {}),
    ...(typeof document.documentation_url === 'string' ? { manualUrl: printable(document.documentation_url) } : {}),
    ...(retryAfter > 0 ? { retryAfter } : {}),
  })
}

/** A reply without Cairn's words may be the page of a proxy. One that inspects TLS shows its errors in this way. */
function foreignAnswer(status: number, url: string, proxy: string | undefined): string {
  return proxy ? `The proxy ${proxy} answered ${status} for ${url}` : `${url} answered ${status}`
}

/** Shortens a server's text and replaces its control characters, so that it can be shown in a terminal. */
export function printable(text: string): string {
  return text.slice(0, MAX_MESSAGE_CHARACTERS).replace(/[\p{Cc}\p{Cf}]+/gu, ' ')
}

function hintFor(reason: string, url: string): string {
  if (reason.includes('CERT_HAS_EXPIRED')) return ': its certificate has expired'
  if (reason.includes('ALTNAME')) return ': its certificate does not have this name'
  if (/CERT|ISSUER|LEAF_SIGNATURE/.test(reason))
    return `: its certificate is not trusted here. Add its authority, or that of a proxy that inspects TLS, to the system's certificates, or name it in NODE_EXTRA_CA_CERTS=FILE`
  const other = url.startsWith('https:') ? url.replace('https:', 'http:') : url.replace('http:', 'https:')
  if (reason.startsWith('UND_ERR_SOCKET')) return `; if the registry has not just stopped, try ${other}`
  return /^(ERR_SSL_|EPROTO)/.test(reason) ? `; try ${other}` : ''
}

export function reasonOf(error: unknown): string {
  let last = error
  while (last instanceof Error && last.cause instanceof Error) last = last.cause
  if (!(last instanceof Error)) return String(last)
  // The code of a DOMException, such as that of a timeout, is a number.
  return 'code' in last && typeof last.code === 'string' ? last.code : last.message
}
