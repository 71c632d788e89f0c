/** Releases and stages of a primary. Their code is loaded when it is first needed. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { OpenReleasesParts } from './assemble.js'
import type { AwaitedApproval } from './awaiting.js'
import type { Releases } from './releases.js'

export interface OpenReleases {
  load: () => Promise<Releases>
  /** The versions of a repository that retention rules must leave, by `keyText`. */
  keptIn: (repository: RepositoryRecord) => Promise<ReadonlySet<string>>
  /** The releases that lack approvals for their next stage and that the principal may approve, the newest first. */
  awaitingApproval: (principal: Principal) => Promise<AwaitedApproval[]>
}

export function openReleases(parts: OpenReleasesParts): OpenReleases {
  let loaded: Promise<Releases> | undefined
  const load = () => {
    loaded ??= import('./assemble.js').then(({ assemble }) => assemble(parts))
    return loaded
  }
  const keptIn = async (repository: RepositoryRecord) =>
    parts.storage.state.access('release', 'created') ? (await load()).kept.in(repository) : new Set<string>()
  const awaitingApproval = async (principal: Principal) =>
    parts.storage.state.access('release', 'created') ? (await load()).awaitingApproval(principal) : []
  return { load, keptIn, awaitingApproval }
}
