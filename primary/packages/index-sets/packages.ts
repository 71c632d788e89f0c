/** The packages that the indexes of a repository list: its own, or those of its members as the virtual repository shows them. */

import { isIndexSet, type VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { IndexSetSupport } from '../../../protocol/format/index-set.js'
import type { Repository, RepositoryMember } from '../../../protocol/format/repository.js'
import { type ReadableBlobs, RecordedRepository } from '../../../protocol/registry/kinds/recorded.js'
import { usableVersions } from '../../../protocol/registry/kinds/usable.js'
import { VirtualRepository } from '../../../protocol/registry/kinds/virtual/virtual.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

/** Versions that rules forbid are left out, the others are in order of publication. */
export interface PackageSource {
  versions(name: string): Promise<VersionRecord[]>
  /** The index sets that are recorded for the repository. */
  sets(): AsyncIterable<VersionRecord>
  /** Each package at least once; the last time counts. */
  all(): AsyncIterable<{ name: string; versions: VersionRecord[] }>
  /** The names that local repositories know, also those whose versions were removed. */
  names(): AsyncIterable<string>
}

interface PackagesParts {
  metadata: Pick<Metadata, 'allVersions' | 'names'>
  /** The repositories behind the record, with the rules that apply to them. */
  members: readonly RepositoryMember[]
  /** Whether a virtual repository shows the versions of all members for a name. */
  merges: (name: string) => boolean
  isOfEachMember?: IndexSetSupport['isOfEachMember']
}

export function packagesOf(record: RepositoryRecord, parts: PackagesParts): PackageSource {
  const { metadata, members, merges, isOfEachMember } = parts
  const repositories = members.map(({ repository }) => repository)
  const single = record.type === 'virtual' ? undefined : repositories[0]
  const repository: Repository = single ?? new VirtualRepository(record, { members: repositories, hidden: [], merges })
  const versionsOf = async (name: string): Promise<VersionRecord[]> => {
    const sources = isOfEachMember?.(name) ? repositories.filter((one) => one.record.type === 'local') : [repository]
    return (await Promise.all(sources.map((one) => usableVersions(one, name)))).flat()
  }
  return {
    versions: versionsOf,
    sets: () => recordedSets(metadata, record),
    async *all() {
      const seen = new Set<string>()
      for (const member of members)
        for await (const versions of byPackage(metadata.allVersions(member.record.scope))) {
          const name = versions[0]?.package ?? ''
          if (isIndexSet(name)) continue
          const allowed = versions.filter((version) => !member.repository.screen?.judge(version))
          // Members that have a package of the same name are merged by the repository itself.
          yield { name, versions: seen.has(name) ? await versionsOf(name) : allowed }
          seen.add(name)
        }
    },
    async *names() {
      for (const { record: member } of members) if (member.type === 'local') yield* metadata.names(member.scope)
    },
  }
}

/** Yields the index sets that are recorded for a repository. */
export async function* recordedSets(
  metadata: Pick<Metadata, 'allVersions'>,
  { scope }: RepositoryRecord,
): AsyncIterable<VersionRecord> {
  for await (const version of metadata.allVersions(scope)) if (isIndexSet(version.package)) yield version
}

/** A member with its rules, as it is in other records. Only local repositories differ there. */
export function proposedMember(member: RepositoryMember, proposed: Metadata, blobs: ReadableBlobs): RepositoryMember {
  const { record, repository: present } = member
  if (record.type !== 'local') return member
  class ProposedRepository extends RecordedRepository {
    override async *versions(name: string): AsyncIterable<VersionRecord> {
      for await (const version of super.versions(name)) if (!present.screen?.judge(version)) yield version
    }
  }
  return { record, repository: new ProposedRepository(record, proposed, blobs) }
}

/** Groups versions that are ordered by package, and puts each group into order of publication. */
async function* byPackage(versions: AsyncIterable<VersionRecord>): AsyncGenerator<VersionRecord[], void, undefined> {
  let group: VersionRecord[] = []
  for await (const version of versions) {
    if (group[0] && group[0].package !== version.package) {
      yield group.sort((a, b) => a.first - b.first)
      group = []
    }
    group.push(version)
  }
  if (group.length > 0) yield group.sort((a, b) => a.first - b.first)
}
