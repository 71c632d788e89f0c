/**
 * Which sync policies apply to a repository. The first glob that matches its key wins, so that a policy can make an exception from later
 * ones. A later glob that is a special case of it takes its place, because it would never apply otherwise. All policies with the winning
 * glob apply. A virtual repository stores nothing, so its policies apply to its members, except to those that a policy names exactly.
 */
import { withNestedMembers } from '../../protocol/kinds/nested.js'
import type { Metadata } from '../../protocol/ports.js'
import type { RepositoryRecord } from '../../protocol/records/repositories.js'
import { matches, matchesAny } from '../../protocol/runtime/glob.js'
import type { NodeSyncPolicy } from '../membership/heartbeat.js'

/** The policies of each repository that has any, by its scope. */
export type PoliciesByScope = ReadonlyMap<string, readonly NodeSyncPolicy[]>

export function assignPolicies(
  policies: readonly NodeSyncPolicy[],
  metadata: Pick<Metadata, 'repositories' | 'repository'>,
): PoliciesByScope {
  const assigned = new Map<string, NodeSyncPolicy[]>()
  const add = (record: RepositoryRecord, some: readonly NodeSyncPolicy[]): void => {
    if (some.length > 0 && hasFiles(record))
      assigned.set(record.scope, [...new Set([...(assigned.get(record.scope) ?? []), ...some])])
  }
  const named = new Set(policies.map(({ repository }) => repository))
  for (const record of metadata.repositories()) {
    const glob = winningGlob(policies, record.key)
    if (glob === undefined) continue
    const own = policies.filter(({ repository }) => repository === glob)
    add(record, own)
    if (hasFiles(record)) continue
    for (const member of withNestedMembers(record, (key) => metadata.repository(key)))
      if (!named.has(member.key) && !matches(glob, member.key)) add(member, own)
  }
  return assigned
}

export function wants(policy: NodeSyncPolicy, path: string): boolean {
  return (policy.include.length === 0 || matchesAny(policy.include, path)) && !matchesAny(policy.exclude, path)
}

function winningGlob(policies: readonly NodeSyncPolicy[], key: string): string | undefined {
  let winner: string | undefined
  for (const { repository } of policies)
    if (matches(repository, key) && (winner === undefined || matches(winner, repository))) winner = repository
  return winner
}

function hasFiles({ type, snapshot }: RepositoryRecord): boolean {
  return type !== 'virtual' || snapshot !== undefined
}
