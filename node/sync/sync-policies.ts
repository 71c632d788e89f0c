/**
 * Which sync policies apply to a repository. The first glob that matches its key wins, so that a policy can make an exception from later
 * ones. A later glob that is a special case of it takes its place, because it would never apply otherwise. All policies with the winning
 * glob apply. A virtual repository stores nothing, so its policies apply to its members, except to those that a policy names exactly.
 */

import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { SyncPolicy } from '../../protocol/contract/wire/sync-policy.js'
import { withNestedMembers } from '../../protocol/registry/kinds/nested.js'
import { matches, matchesAny } from '../../protocol/runtime/glob.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

/** The policies of each repository that has any, by its scope. */
type PoliciesByScope = ReadonlyMap<string, readonly SyncPolicy[]>

export function assignPolicies(
  policies: readonly SyncPolicy[],
  metadata: Pick<Metadata, 'repositories' | 'repository'>,
): PoliciesByScope {
  const assigned = new Map<string, SyncPolicy[]>()
  const add = (record: RepositoryRecord, some: readonly SyncPolicy[]): void => {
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

export function wants(policy: SyncPolicy, path: string): boolean {
  return (policy.include.length === 0 || matchesAny(policy.include, path)) && !matchesAny(policy.exclude, path)
}

export function isWindowOpen({ mode, window = '' }: SyncPolicy, now: Date): boolean {
  const [, from, to] = /^(\d\d:\d\d)-(\d\d:\d\d)$/.exec(window) ?? []
  if (mode !== 'scheduled' || from === undefined || to === undefined) return false
  const time = now.toISOString().slice(11, 16)
  return from <= to ? time >= from && time < to : time >= from || time < to
}

function winningGlob(policies: readonly SyncPolicy[], key: string): string | undefined {
  let winner: string | undefined
  for (const { repository } of policies)
    if (matches(repository, key) && (winner === undefined || matches(winner, repository))) winner = repository
  return winner
}

function hasFiles({ type, snapshot }: RepositoryRecord): boolean {
  return type !== 'virtual' || snapshot !== undefined
}
