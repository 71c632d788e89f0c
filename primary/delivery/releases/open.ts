/** Releases and stages of a primary. Their code is loaded when it is first needed. */

import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { OpenReleasesParts } from './assemble.js'
import type { AwaitedApproval } from './awaiting.js'
import type { Releases } from './releases.js'

export interface OpenReleases {
  load: () => Promise<Releases>
  /** Tells which versions of a repository retention rules must leave. */
  keptIn: (repository: RepositoryRecord) => Promise<(version: VersionKey) => boolean>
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
    parts.storage.state.access('release', 'created') ? (await load()).kept.in(repository) : () => false
  const awaitingApproval = async (principal: Principal) =>
    parts.storage.state.access('release', 'created') ? (await load()).awaitingApproval(principal) : []
  return { load, keptIn, awaitingApproval }
}
