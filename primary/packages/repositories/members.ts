/** The members of virtual repositories: which ones are possible, and their order by priority. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export const MAX_MEMBERS = 100

interface RepositoryMember {
  member: string
  priority: number
}

export function membersOf(record: RepositoryRecord): RepositoryMember[] {
  return record.members.map((member, i) => ({ member, priority: record.priorities?.[i] ?? i + 1 }))
}

export function withMembers(record: RepositoryRecord, members: RepositoryMember[]): RepositoryRecord {
  if (record.type !== 'virtual') return record
  const sorted = members.toSorted((a, b) => a.priority - b.priority)
  return { ...record, members: sorted.map((one) => one.member), priorities: sorted.map((one) => one.priority) }
}

/** Throws `invalid` if the repository cannot be a member of this one. */
export function checkMember(metadata: Pick<Metadata, 'repository'>, record: RepositoryRecord, member: string): void {
  if (record.type !== 'virtual') throw new RegistryError('invalid', 'Only a virtual repository has members')
  const found = metadata.repository(member)
  if (!found) throw new RegistryError('invalid', `There is no repository ${member}`, { code: 'member_missing' })
  if (found.format !== record.format)
    throw new RegistryError('invalid', `${member} holds ${found.format}, ${record.key} is for ${record.format}`, {
      code: 'member_format',
    })
  if (reaches(metadata, found, record.key, new Set()))
    throw new RegistryError('invalid', `${member} would make ${record.key} a member of itself`, {
      code: 'member_cycle',
    })
}

type PublishingRepository = Pick<RepositoryRecord, 'key' | 'type' | 'members' | 'snapshot'> & {
  publishTo?: string | undefined
}

/** Throws `invalid` if the repository names a member for its publishes that cannot take them. */
export function checkPublishMember(
  { key, members, publishTo }: PublishingRepository,
  byKey: (key: string) => PublishingRepository | undefined,
): void {
  if (publishTo === undefined) return
  const refusal = (reason: string) =>
    new RegistryError('invalid', `${publishTo} cannot take the publishes of ${key}: ${reason}`, {
      code: 'publish_to_invalid',
    })
  const member = members.includes(publishTo) ? byKey(publishTo) : undefined
  if (!member) throw refusal('it is not one of its members')
  if (member.snapshot) throw refusal('it is a snapshot')
  if (member.type === 'remote') throw refusal('it is a remote repository')
  if (member.type === 'virtual' && member.publishTo === undefined)
    throw refusal('it is a virtual repository that takes no publishes itself')
}

function reaches(
  metadata: Pick<Metadata, 'repository'>,
  from: RepositoryRecord,
  key: string,
  seen: Set<string>,
): boolean {
  if (from.key === key) return true
  if (seen.has(from.key)) return false
  seen.add(from.key)
  return from.members.some((member) => {
    const found = metadata.repository(member)
    return found !== undefined && reaches(metadata, found, key, seen)
  })
}
