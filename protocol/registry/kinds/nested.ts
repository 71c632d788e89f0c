/** Virtual repositories can be members of each other. */
import type { RepositoryRecord } from '../../contract/records/repositories.js'

/** The repository and its members at every depth, each once. Unlike `Registry.members`, the result includes virtual repositories. */
export function withNestedMembers(
  record: RepositoryRecord,
  byKey: (key: string) => RepositoryRecord | undefined,
): RepositoryRecord[] {
  const found = new Map([[record.key, record]])
  for (const { members } of found.values())
    for (const key of members) {
      const member = !found.has(key) && byKey(key)
      if (member) found.set(key, member)
    }
  return [...found.values()]
}

/** The local repository that stores what is published to a virtual one. undefined: the repository hands no publishes on. */
export function publishMemberOf(
  record: RepositoryRecord,
  byKey: (key: string) => RepositoryRecord | undefined,
): RepositoryRecord | undefined {
  const { publishTo, members } = record
  const member = publishTo !== undefined && members.includes(publishTo) ? byKey(publishTo) : undefined
  if (member?.type === 'virtual') return publishMemberOf(member, byKey)
  return member?.type === 'local' && !member.snapshot ? member : undefined
}
