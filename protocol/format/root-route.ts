/**
 * Routes that a format answers outside of any repository: a version check, a catalogue, a log-in. They need no permission; each handler
 * checks the principal itself.
 */

import type { Principal } from '../contract/records/principal.js'
import type { Reply } from '../http/reply.js'
import type { HttpRequest } from '../http/request.js'
import type { Accounts } from './accounts.js'
import type { Repository } from './repository.js'

export interface RootCall {
  readonly request: HttpRequest
  readonly params: Readonly<Record<string, string>>
  readonly accounts: Accounts
  /** The principal. Throws like `Access.authenticate`. `authorization` replaces the request's own Authorization value. */
  principal(authorization?: string): Principal | Promise<Principal>
  /**
   * The repositories that the principal may see, of this format and of those that share its root, each with the paths that the principal
   * may read.
   */
  repositories(
    principal: Principal,
  ): { repository: Repository; reads: (path: string) => boolean; allowedPrefixes: readonly string[] }[]
  /** On a node: forwards a request to the primary. */
  readonly forward: ((request: HttpRequest) => Promise<Reply>) | undefined
}

export interface RootRoute {
  readonly method: string
  /**
   * Path from the root of the host, such as '/v2/_catalog'; no other format has the same first segment. For log-ins: path below a
   * repository's URL.
   */
  readonly pattern: string
  readonly params: Readonly<Record<string, RegExp>>
  /** The reply covers all repositories. On a host that belongs to one repository, that one's own route answers instead. */
  readonly spansRepositories?: true
  /** For log-ins: the route needs no records, so a node answers it by itself. */
  readonly isLocal?: true
  handle(call: RootCall): Promise<Reply>
}

export function rootRoute(method: 'GET' | 'POST' | 'PUT', pattern: string, handle: RootRoute['handle']): RootRoute {
  return { method, pattern, params: {}, handle }
}
