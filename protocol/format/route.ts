/** The routes of a format, and what their handlers can do. */

import type { Digest, RecordedFile } from '../contract/records/files.js'
import type { FileRecord } from '../contract/records/packages.js'
import type { Action } from '../contract/records/people.js'
import type { Principal } from '../contract/records/principal.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { Reply } from '../http/reply.js'
import type { HttpRequest } from '../http/request.js'
import type { PublishTarget } from '../stores/publish-target.js'
import type { Accounts } from './accounts.js'
import type { RepositoryAudit } from './audit.js'
import type { ClientMatches, ClientSearch } from './client-search.js'
import type { Consult } from './consult.js'
import type { Repository } from './repository.js'

type Name<S extends string> = S extends `${infer N}${'*' | `.${string}`}` ? N : S
/**
 * The parameters of a pattern such as '/:package/-/:file' or '/:path*' (the star matches any number of segments). The type knows one
 * parameter in each segment. Everything else in a pattern is literal, also a final slash.
 */
export type RouteParams<P extends string> = P extends `${string}:${infer R}`
  ? R extends `${infer N}/${infer Rest}`
    ? { [K in Name<N>]: string } & RouteParams<`/${Rest}`>
    : { [K in Name<R>]: string }
  : unknown

export interface RouteCall<P = Record<string, string>> {
  readonly params: P
  readonly request: HttpRequest
  readonly repository: Repository
  readonly principal: Principal
  readonly accounts: Accounts
  /** Absolute URL of the repository as this client reaches it, without a trailing slash. Never built from an unchecked Host header. */
  readonly base: string
  /** What the client called the repository in /{root}/{name}/… (`Format.root`); undefined: it came by another address. */
  readonly nameAtRoot: string | undefined
  /**
   * The absolute URL of a path, at which this client needs no credentials for a short time. The route of that path needs `takesSignedUrl`.
   * A URL for PUT must come from a write route. Never put one into `index`, whose replies other clients get too.
   */
  signedUrl(path: string, method?: 'GET' | 'PUT'): string
  /** The target to publish to. Throws a `RegistryError` that says why, if the repository has none. */
  target(): PublishTarget
  /**
   * The reply for a rendered index. It is cached by repository, variant and the stamp of `name`, gets an ETag, and is compressed if the
   * client accepts that. `render` runs only when nothing is cached; it returns undefined if there is no such package. `reference`: the
   * only version or tag that the index shows.
   */
  index(
    name: string,
    variant: string,
    render: () => Promise<RenderedIndex | undefined>,
    reference?: string,
  ): Promise<Reply>
  /**
   * A piece of an index over many packages, from the cache of rendered indexes. All repositories of the format and all principals share it,
   * so `key` must name everything that the bytes depend on, as the stamps of an outline do, and mean the same after a restart.
   * `isBulk`: the piece is only read together with very many others, so a large one is cached on disk alone.
   */
  piece(key: string, render: () => Promise<Uint8Array>, options?: { isBulk: boolean }): Promise<Uint8Array>
  /** The reply for a recorded file, with length, ETag, Last-Modified, digest headers, immutable caching and ranges. */
  file(file: FileRecord, headers?: Record<string, string>): Promise<Reply>
  /** The reply for a path: a recorded file, or one that is still arriving from an upstream. undefined: there is no such file. */
  send(path: string, headers?: (file: FileRecord) => Record<string, string>): Promise<Reply | undefined>
  /** Tells retention rules that the client relies on a file which it does not download. */
  noteUse(path: string): void
  /**
   * Resolves when the indexes over the whole repository contain what was just committed. Does not wait if they were built less than a
   * second ago; the next build follows within a second. Readers at this machine wait for that build by themselves, so this only helps
   * those at other machines.
   */
  indexed(): Promise<void>
  /** Whether the principal may perform the action here. Reads on read routes and writes on write routes are already checked. */
  may(action: Action, path?: string): boolean
  /** Whether everybody may read everything here without credentials, for clients that are told in advance whether to send theirs. */
  readonly isOpen: boolean
  /**
   * Prefixes of all names and paths on which the principal may perform the action (default `read`): [''] means any, [] means none. Sorted,
   * and none is a prefix of another.
   */
  allowedPrefixes(action?: Action): readonly string[]
  /** Checks access as a route does and throws the refusal. For routes whose body names the package. */
  requireAccess(action: Action, path: string): void
  /** Another repository of this format, if the principal may read `path` there. */
  elsewhere(key: string, path: string): Repository | undefined
  /**
   * The virtual repository to which the client has sent a request that this member answers, if the principal may read `path` there.
   * undefined also if the client has addressed this repository itself.
   */
  addressed(path: string): Repository | undefined
  /** The repositories of a format that the principal may know of, for links to them. */
  readable(format: string): ReadableRepository[]
  /** Whether a file of that repository is a part that no version has, and which only its publishers get. `send` checks this by itself. */
  hidesPart(repository: Repository, file: FileRecord): Promise<boolean>
  /** A file with this digest in any repository of this format where the principal may read it. Only for write routes. */
  copyOf(digest: Digest): Promise<RecordedFile | undefined>
  /**
   * What advisories say about packages of this format. undefined: no source covers it, or its list is stale or unreadable, so nothing may
   * be called free of them. `isRequested`: the client has asked for an audit, so such a list throws `unavailable`. `allowsGap`: the caller
   * wants the findings in any case, and makes no empty report while the audit has a `gap`.
   */
  audit(options?: { isRequested?: boolean; allowsGap?: boolean }): RepositoryAudit | undefined
  /** Searches the packages behind the repository that the client may read. For routes with `lists`. */
  search(search: ClientSearch): Promise<ClientMatches>
  /**
   * Asks every upstream behind the repository a question that only an upstream can answer. The results are in the order of the members;
   * without upstreams there are none. `names`: packages that the question is about; `consult` receives those that the upstream may be
   * told. Throws `unavailable` when an upstream cannot be asked. Only for routes with `asksUpstreams`, and for `ask` routes, which a
   * node passes to the primary once their handler has called this.
   */
  consult<T>(names: readonly string[], consult: Consult<T>): Promise<T[]>
  /** Whether routes with `asksUpstreams` reach the upstreams at present. False at a node that is cut off. */
  readonly canConsult: boolean
}

export interface ReadableRepository {
  record: RepositoryRecord
  mayRead: (path: string) => boolean
}

export interface RenderedIndex {
  contentType: string
  /** Small bodies are in memory. An iterable is streamed, and is not cached if it exceeds the cache's limit for one entry. */
  body: string | Uint8Array | AsyncIterable<string | Uint8Array>
  /** ISO 8601. Becomes Last-Modified; '': the date is not known. */
  modified: string
  headers?: Record<string, string>
  /** Path of the file whose contents the body is. Requests count as downloads of it. */
  file?: string
}

export interface FormatRoute {
  readonly method: string
  readonly pattern: string
  readonly action: Action
  /** Whether the route changes anything. A node forwards such requests to the primary. */
  readonly writes: boolean
  /** For `ask` routes with bodies of up to 256 KiB: whether this body makes it a write route, which needs the right to write. */
  readonly writesIf?: ((body: Uint8Array) => boolean) | undefined
  readonly params: Readonly<Record<string, RegExp>>
  /** The path that access is checked for; by default the path of the request. For routes whose URL is not the path of the object. */
  readonly subject?: ((params: Record<string, string>) => string) | undefined
  /** The package that a write changes, if `subject` is not its name; undefined: only the body tells. A node looks for it in its leases. */
  readonly package?: ((params: Record<string, string>) => string | undefined) | undefined
  /**
   * The handler itself checks access (`call.requireAccess`), once the body has named the package. Before it runs, the client only has to see
   * the repository.
   */
  readonly checksAccess?: boolean | undefined
  /** The reply concerns the whole repository: the client needs access to every path in it. */
  readonly whole?: boolean | undefined
  /**
   * Allowed for everybody who may read anything in the repository: a list whose handler checks access to each entry (`call.may`), or a
   * document that names no package, such as the one with which a client begins.
   */
  readonly lists?: boolean | undefined
  /**
   * If the repository has upstreams, a node forwards the request to the primary. A node that is cut off answers from the data it holds, or
   * refuses.
   */
  readonly asksUpstreams?: boolean | ((request: HttpRequest) => boolean) | undefined
  /** The request is based on a list that the client has read, so the handler does not see held versions. Other write routes do. */
  readonly seesAsReader?: boolean | undefined
  /** The client reads this in order to change it, so a virtual repository answers from the member that takes its publishes, if the client may read there. */
  readonly preparesWrite?: ((request: HttpRequest) => boolean) | undefined
  /** The members with which a virtual repository answers, for requests that name the registry which they mean. Default: all. */
  readonly usesMember?: ((member: RepositoryRecord, params: Record<string, string>) => boolean) | undefined
  /** A client reads this to sign a version. Publishers therefore get it for held versions, where a policy demands signatures. */
  readonly isForSigners?: boolean | undefined
  /** The handler understands X-Checksum-Deploy. Other routes answer it with 404, so that the client sends the bytes. */
  readonly takesChecksum?: boolean | undefined
  /** The route transfers one file, and accepts a URL from `call.signedUrl` in place of credentials. */
  readonly takesSignedUrl?: boolean | undefined
  handle(call: RouteCall): Promise<Reply>
}

export interface RouteOptions {
  /** Default: `read` for read routes, `write` for write routes. */
  action?: Action
  writesIf?: FormatRoute['writesIf']
  /** Pattern of a parameter, without anchors. Default: one segment, `[^/]+`. */
  params?: Record<string, RegExp>
  subject?: (params: Record<string, string>) => string
  package?: FormatRoute['package']
  checksAccess?: boolean
  whole?: boolean
  lists?: boolean
  seesAsReader?: boolean
  preparesWrite?: FormatRoute['preparesWrite']
  usesMember?: FormatRoute['usesMember']
  isForSigners?: boolean
  takesChecksum?: boolean
  takesSignedUrl?: boolean
  asksUpstreams?: FormatRoute['asksUpstreams']
}

/** A route for GET and HEAD. */
export function read<P extends string>(
  pattern: P,
  handle: (call: RouteCall<RouteParams<P>>) => Promise<Reply>,
  options: RouteOptions = {},
): FormatRoute {
  return {
    action: 'read',
    params: {},
    ...options,
    method: 'GET',
    pattern,
    writes: false,
    handle: handle as FormatRoute['handle'],
  }
}

/** A query that is sent by POST and changes nothing. */
export function ask<P extends string>(
  pattern: P,
  handle: (call: RouteCall<RouteParams<P>>) => Promise<Reply>,
  options: RouteOptions = {},
): FormatRoute {
  return { ...read(pattern, handle, options), method: 'POST' }
}

/** A route that changes something, or that only the primary can answer. */
export function write<P extends string>(
  method: 'PUT' | 'POST' | 'PATCH' | 'DELETE' | 'GET',
  pattern: P,
  handle: (call: RouteCall<RouteParams<P>>) => Promise<Reply>,
  options: RouteOptions = {},
): FormatRoute {
  return {
    action: 'write',
    params: {},
    ...options,
    method,
    pattern,
    writes: true,
    handle: handle as FormatRoute['handle'],
  }
}
