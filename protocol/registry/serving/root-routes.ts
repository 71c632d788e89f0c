/**
 * Routes that formats have outside a repository: a version check or a catalogue at the root of the host, and log-ins below a
 * repository's address, where some clients send them.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Accounts } from '../../format/accounts.js'
import type { Format } from '../../format/format.js'
import type { RootCall, RootRoute } from '../../format/root-route.js'
import { parsePath } from '../../http/path.js'
import type { Reply } from '../../http/reply.js'
import { type HttpRequest, isRead } from '../../http/request.js'
import { compileRoutes, type RouteMatcher } from '../../http/route.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Gate } from '../access/gate.js'
import type { Callers } from './callers.js'
import { refuseMethod } from './refusals.js'
import { firstSegment, type RepositoryAddress } from './url-forms.js'
import type { RepositoryViews } from './views.js'

export interface RootRouteOptions {
  formats: readonly Format[]
  metadata: Pick<Metadata, 'repositories'>
  access: Gate
  /** Accounts as seen from a client's address. */
  accounts: (remote: string) => Accounts
  callers: Callers
  views: RepositoryViews
  /** At a node: has the primary answer. */
  forward: RootCall['forward']
}

/** A log-in route, ready to be handled here. */
export interface Login {
  format: Format
  /** Whether a node forwards the request. */
  isForPrimary: boolean
  handle: () => Promise<Reply>
}

interface Routes {
  format: Format
  matcher: RouteMatcher<RootRoute>
}

export class RootRoutes {
  readonly #options: RootRouteOptions
  /** The routes, keyed by the first segment of their paths. */
  readonly #roots: ReadonlyMap<string, Routes>
  readonly #logins: readonly Routes[]
  /** Log-ins that a GET can reach, so that other reads need not be compared with them. */
  readonly #readLogins: readonly Routes[]

  constructor(options: RootRouteOptions) {
    this.#options = options
    this.#roots = new Map(options.formats.flatMap(rootsOf))
    this.#logins = options.formats.map((format) => ({ format, matcher: compileRoutes(format.logins ?? []) }))
    const reading = new Set(options.formats.filter(({ logins = [] }) => logins.some(({ method }) => method === 'GET')))
    this.#readLogins = this.#logins.filter(({ format }) => reading.has(format))
  }

  /** The format that answers at the path; undefined: none does. */
  formatAt(path: string): Format | undefined {
    return this.#roots.get(firstSegment(path))?.format
  }

  /** The route that would answer the request. */
  routeFor({ method, path }: HttpRequest): RootRoute | undefined {
    const found = this.#roots.get(firstSegment(path))?.matcher.match(method, path)
    return found?.kind === 'found' ? found.route : undefined
  }

  /** Throws `missing` where there is nothing, and `invalid` for a malformed path. */
  async handle(request: HttpRequest): Promise<Reply> {
    const root = this.#roots.get(firstSegment(request.path))
    const found = root?.matcher.match(request.method, parsePath(request.path).path)
    if (!root || found?.kind === 'none') throw new RegistryError('missing', 'There is nothing at this address')
    if (found?.kind !== 'found') return refuseMethod(request, found?.allow ?? [], root.format)
    return await found.route.handle(this.#call(request, root.format, found.params))
  }

  /** The log-in that a request below a repository's address is, of one format or of any. */
  login(request: HttpRequest, { rest }: RepositoryAddress, only: Format | undefined): Login | undefined {
    const [logins, method] = isRead(request) ? [this.#readLogins, 'GET'] : [this.#logins, request.method]
    for (const { format, matcher } of logins) {
      const found = only === undefined || only === format ? matcher.match(method, parsePath(rest).path) : undefined
      if (found?.kind !== 'found') continue
      const handle = () => found.route.handle(this.#call(request, format, found.params))
      return { format, isForPrimary: !isRead(request) && !found.route.isLocal, handle }
    }
    return undefined
  }

  #isBelow({ name }: Format, { format }: RepositoryRecord): boolean {
    return format === name || this.#options.formats.some((one) => one.name === format && one.sharesRootOf === name)
  }

  #call(request: HttpRequest, format: Format, params: Record<string, string>): RootCall {
    const { access, accounts, callers, metadata, views, forward } = this.#options
    return {
      request,
      params,
      accounts: accounts(request.remote),
      forward,
      principal: (authorization) =>
        authorization === undefined
          ? callers.authenticate(request, format)
          : access.authenticate(authorization, request.remote),
      repositories: (principal) =>
        metadata
          .repositories()
          .filter((record) => this.#isBelow(format, record) && access.sees(principal, record))
          .map((record) => ({
            repository: views.repository(record, principal),
            reads: (path) => access.decide(principal, 'read', record, path).allowed,
            allowedPrefixes: access.allowedPrefixes(principal, record, ['read']),
          })),
    }
  }
}

function rootsOf(format: Format): [string, Routes][] {
  const routes = format.rootRoutes ?? []
  const matcher = compileRoutes(routes)
  const firsts = new Set(routes.map(({ pattern }) => firstSegment(pattern)))
  return [...firsts].map((first) => [first, { format, matcher }])
}
