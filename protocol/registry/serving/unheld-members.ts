/**
 * A limited node cannot know whether an earlier member of a virtual repository, which it may not hold, has other bytes under the same name.
 * So the primary answers those who may read that member. While the node is cut off, it answers from the members that it has, and says so.
 */
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Reply } from '../../http/reply.js'
import type { Gate } from '../access/gate.js'

const INCOMPLETE = '299 - "This answer lacks a member that this node may not hold, and the primary cannot be asked"'

export function readsAny(gate: Gate, principal: Principal, members: readonly RepositoryRecord[]): boolean {
  return members.some((member) => gate.allowedPrefixes(principal, member, ['read']).length > 0)
}

export function withoutUnheldMembers(reply: Reply): Reply {
  return { ...reply, headers: { warning: INCOMPLETE, ...reply.headers, 'cache-control': 'no-store' } }
}
