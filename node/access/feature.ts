/** Access at a node: the gate decides for clients, and the certificates and the registry's rules decide for peers. */

import { formats } from '../../formats/index.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Accounts } from '../../protocol/format/accounts.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { isWithinLimits } from '../../protocol/registry/access/rule.js'
import { TokenUses } from '../../protocol/registry/access/uses.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { EntitlementCheck } from '../mesh/serving/blob-server.js'
import { cachedEntitlement } from '../mesh/serving/entitlements.js'
import type { Replica } from '../replica/replica.js'
import { passwordAtPrimary, readOnly } from './accounts.js'

interface AccessNeeds extends NodeProcessParts {
  link: PrimaryLink
  replica: Replica
  removal: NodeRemoval
}

export interface NodeAccessParts {
  gate: Gate
  accounts: Accounts
  uses: TokenUses
  /** True if this node holds the repository. */
  holds: (record: RepositoryRecord) => boolean
  /** True if a node whose certificate has these globs over repositories may have the scope. */
  covers: (repositories: readonly string[], scope: string) => boolean
  /** True if this node may not serve the scope, because its records are too old or it was removed from the fleet. */
  isStale: (scope: string) => boolean
  /** Decides whether a peer gets a blob. */
  entitled: EntitlementCheck
}

export const accessFeature = nodeFeature({ open: openAccess })

function openAccess({ settings, own, link, replica, removal, later }: AccessNeeds): NodeAccessParts {
  const { state } = replica
  const uses = new TokenUses()
  const holds = (record: RepositoryRecord) => isWithinLimits(own.current.repositories, record)
  // The records of a repository get no more news once it is taken away, but they stay until the log has been fetched again.
  const takenAway = (record: RepositoryRecord) => {
    const allowed = state.access('node', own.current.node)?.repositories
    if (!allowed || allowed.includes('*') || isWithinLimits(allowed, record) || !holds(record)) return undefined
    return `This node may no longer hold ${record.key}, so ask the primary or another node.`
  }
  const gate = new Gate(
    state,
    { verify: (user, password, remote) => passwordAtPrimary(link, user, password, remote) },
    {
      anonymousReads: settings.anonymous,
      nowMs: () => replica.nowMs,
      isTimeKnown: () => replica.isTimeKnown,
      stale: (repository) => removal.reason ?? takenAway(repository) ?? replica.stale(repository),
      formats,
      uses,
    },
  )
  const covers = (repositories: readonly string[], scope: string) => {
    const repository = state.scope(scope)
    return scope === FLEET || (repository !== undefined && isWithinLimits(repositories, repository))
  }
  const isStale = (scope: string) => {
    const repository = state.scope(scope)
    return repository !== undefined && gate.stale(repository) !== undefined
  }
  const recordedFor = cachedEntitlement(
    async ({ repositories }, scope, digest) => {
      if (!covers(repositories, scope)) return undefined
      const passes = await later('registry').passes(scope, digest, (member) => isWithinLimits(repositories, member))
      return later('baselines').held(scope, digest) ?? (passes ? replica.held(scope, digest) : undefined)
    },
    () => state.head.epoch * 2 ** 40 + state.head.number,
  )
  const entitled: EntitlementCheck = (...asked) =>
    isStale(asked[1]) ? undefined : later('guard').forPeer(recordedFor, asked)
  return { gate, accounts: readOnly(state), uses, holds, covers, isStale, entitled }
}
