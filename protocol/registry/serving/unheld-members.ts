/**
 * A limited node cannot know whether an earlier member of a virtual repository, which it may not hold, has other bytes under the same name.
 * The primary therefore answers the readers of that member. A node that is cut off answers from the members that it has, and says so.
 */
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Reply } from '../../http/reply.js'
import { type HttpRequest, isRead } from '../../http/request.js'
import type { Gate } from '../access/gate.js'
import type { PrimaryForwarder } from './forwarding.js'
import type { RepositoryViews } from './views.js'

const INCOMPLETE = '299 - "This answer lacks a member that this node may not hold, and the primary cannot be asked"'

export class UnheldMembers {
  readonly #primary: PrimaryForwarder | undefined
  readonly #gate: Gate
  readonly #views: Pick<RepositoryViews, 'unheldEarlierMembers'>

  constructor(primary: PrimaryForwarder | undefined, gate: Gate, views: Pick<RepositoryViews, 'unheldEarlierMembers'>) {
    this.#primary = primary
    this.#gate = gate
    this.#views = views
  }

  /** `here` answers at this machine. */
  answer(
    request: HttpRequest,
    record: RepositoryRecord,
    principal: Principal,
    here: (request: HttpRequest) => Promise<Reply>,
  ): Promise<Reply> {
    const mayRead = (member: RepositoryRecord) => this.#gate.allowedPrefixes(principal, member, ['read']).length > 0
    if (!isRead(request) || !this.#views.unheldEarlierMembers(record).some(mayRead)) return here(request)
    return this.#primary?.reachable ? this.#primary.forward(request) : here(request).then(withWarning)
  }
}

function withWarning(reply: Reply): Reply {
  return { ...reply, headers: { warning: INCOMPLETE, ...reply.headers, 'cache-control': 'no-store' } }
}
