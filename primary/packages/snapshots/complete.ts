/**
 * Makes sure that a snapshot of a virtual repository gets whole common indexes, since it would lack something for good otherwise. Indexes
 * that contain those of upstreams are built only when somebody reads them, and leave out a member whose upstream has never answered. So they
 * are built now, such upstreams are asked once more, and the snapshot is refused if one of them still cannot be read.
 */
import { RegistryError } from '../../../protocol/errors.js'
import { isIndexSet } from '../../../protocol/format/index-set.js'
import type { Format } from '../../../protocol/format.js'
import { ignoreOutage } from '../../../protocol/kinds/checks.js'
import { ALL_PACKAGES } from '../../../protocol/kinds/listing.js'
import { notesIn } from '../../../protocol/kinds/merged-sets.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { RepositoryRecord, VersionRecord } from '../../../protocol/records.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Registry } from '../../../protocol/serving/registry.js'
import type { RepositoryMember } from '../../../protocol/serving/views.js'
import { notesOf } from '../index-sets/generation.js'
import type { Indexer } from '../index-sets/indexer.js'

export interface CompletenessParts {
  metadata: Pick<Metadata, 'allVersions' | 'version' | 'listing' | 'file'>
  formats: readonly Format[]
  registry: Pick<Registry, 'members'>
  indexer: Pick<Indexer, 'include'>
}

const EMPTY_LIST = sha256('')

/** The indexes of local members must be up to date. Throws `unavailable`, and names the members. */
export async function completeIndexes(parts: CompletenessParts, source: RepositoryRecord): Promise<void> {
  const format = parts.formats.find(({ name }) => name === source.format)
  const remote = parts.registry.members(source).filter(({ record }) => record.type === 'remote')
  if (source.type !== 'virtual' || !format?.indexSets || remote.length === 0) return
  const scopes = format.upstream?.indexSets?.merging
    ? await leftOutOfSets(parts, source, remote)
    : (await Promise.all(remote.map((member) => withoutList(parts, format, member)))).flat()
  const keys = remote.flatMap(({ record }) => (scopes.includes(record.scope) ? record.key : []))
  if (keys.length === 0) return
  const sentence = `A snapshot of ${source.key} would lack the packages of ${keys.join(', ')}, because an upstream cannot be read`
  throw new RegistryError('unavailable', `${sentence}. Try again when it answers, or remove it from the members`, {
    code: 'snapshot_incomplete',
    retryAfter: 30,
  })
}

/** For formats whose common indexes are built and recorded. Returns scopes. */
async function leftOutOfSets(
  parts: CompletenessParts,
  source: RepositoryRecord,
  remote: readonly RepositoryMember[],
): Promise<string[]> {
  const { metadata, indexer } = parts
  const scopes: string[] = []
  for (const set of await setsToBuild(parts, source)) {
    const isAnswered = (await indexer.include(source, set).catch(ignoreOutage)) !== undefined
    const built = await metadata.version(source.scope, set, '')
    if (built) scopes.push(...(notesIn(built.meta).leftOut ?? []))
    else if (!isAnswered)
      for (const { record } of remote) if (!(await metadata.version(record.scope, set, ''))) scopes.push(record.scope)
  }
  return scopes
}

/**
 * The sets that leave out a member, and those with local packages that nobody has read. If nobody has read any, also those that remote
 * members have. Other sets are not in use here, so an upstream's outage must not stop the snapshot because of them.
 */
async function setsToBuild({ metadata, registry }: CompletenessParts, source: RepositoryRecord): Promise<Set<string>> {
  const built = await setsOf(metadata, source)
  const due = new Set(built.flatMap(({ package: set, meta }) => (notesIn(meta).leftOut ? set : [])))
  for (const { record } of registry.members(source)) {
    if (record.type !== 'local' && built.length > 0) continue
    for (const { package: set, meta } of await setsOf(metadata, record)) {
      const isEmpty = record.type === 'local' && Object.values(notesOf(meta).lists).every((one) => one === EMPTY_LIST)
      if (!isEmpty && !built.some((one) => one.package === set)) due.add(set)
    }
  }
  return due
}

async function setsOf(metadata: CompletenessParts['metadata'], { scope }: RepositoryRecord): Promise<VersionRecord[]> {
  const sets: VersionRecord[] = []
  for await (const version of metadata.allVersions(scope)) if (isIndexSet(version.package)) sets.push(version)
  return sets
}

/** For formats whose common index is made for each request, from each upstream's list of all packages. Returns the scope if there is none. */
async function withoutList(
  { metadata }: CompletenessParts,
  { upstream, indexSets }: Format,
  { record, repository }: RepositoryMember,
): Promise<string[]> {
  const [path = ''] = indexSets?.lists(record) ?? []
  const isParsed = upstream?.listing?.parts !== undefined
  if (await (isParsed ? metadata.listing(record.scope, ALL_PACKAGES) : metadata.file(record.scope, path))) return []
  const read: Promise<unknown> = isParsed ? repository.packages({ limit: 1 }) : repository.file(path)
  return (await read.then(() => true, ignoreOutage)) ? [] : [record.scope]
}
