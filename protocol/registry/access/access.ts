/** The interface through which the primary and the nodes decide about access. The gate implements it (gate.ts). */
import type { Action } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'

export interface Decision {
  allowed: boolean
  /** One sentence that names the deciding rule. */
  reason: string
  /** The rules allow it, but the data on this node is older than the repository permits. */
  stale?: true
}

export interface Access {
  readonly anonymous: Principal
  /**
   * The principal behind an Authorization header (formats turn their own credential headers into one first). Throws `unauthenticated` when
   * the credentials are not valid, `unavailable` when only the primary could check them. `remote`: the client's address, for throttling
   * wrong passwords per address.
   */
  authenticate(authorization: string, remote?: string): Principal | Promise<Principal>
  /** The only place where access is decided: every route, listing, mount and peer request asks it. Synchronous. */
  decide(principal: Principal, action: Action, repository: RepositoryRecord, path?: string): Decision
}
