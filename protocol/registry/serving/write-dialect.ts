/**
 * Scripts that were written for another registry upload and delete in that product's way, at its form of a repository's address. The
 * registry authorises such a request like any other, and leaves the differences to a dialect (artifactory/dialect.ts).
 */
import type { Principal } from '../../contract/records/principal.js'
import type { FormatRoute } from '../../format/route.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import type { RegistryError } from '../../runtime/errors.js'
import type { RepositoryCall } from './calling.js'
import type { RequestTarget } from './resolver.js'
import type { RepositoryAddress } from './url-forms.js'

export interface WriteDialect {
  /** Whether the request is a write in this dialect. The other members are only used for such requests. */
  claims(request: HttpRequest, address: RepositoryAddress): boolean
  /** The target, with a route for a write that the format itself does not know. */
  routed(target: RequestTarget, request: HttpRequest, registry: OwnRequests): RequestTarget
  /** The refusal of a write that has no route. */
  unsupported(request: HttpRequest, target: RequestTarget): RegistryError
  /** Runs the route, and does what the other product would do besides. */
  handle(call: RepositoryCall, route: FormatRoute, target: RequestTarget, address: RepositoryAddress): Promise<Reply>
}

export interface OwnRequests {
  handleFor(principal: Principal, request: HttpRequest, onCommit: RepositoryCall['onCommit']): Promise<Reply>
}
