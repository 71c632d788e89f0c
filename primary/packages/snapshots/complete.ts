/**
 * Makes sure that a snapshot of a virtual repository gets complete common indexes, because a gap could never be filled later. An index that
 * merges those of upstreams is built only when somebody reads it, and leaves out a member whose upstream has never answered. This file
 * therefore builds the indexes first, asks such upstreams once more, and refuses the snapshot if one of them still cannot be read.
 */

import { ALL_PACKAGES } from '../../../protocol/contract/records/listing.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { IndexSetSupport } from '../../../protocol/format/index-set.js'
import type { RepositoryMember } from '../../../protocol/format/repository.js'
import { ignoreOutage } from '../../../protocol/registry/kinds/checks.js'
import { notesIn } from '../../../protocol/registry/kinds/virtual/merged-sets.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { notesOf } from '../index-sets/generation.js'
import type { Indexer } from '../index-sets/indexer.js'
import { recordedSets } from '../index-sets/packages.js'

export interface CompletenessParts {
  metadata: Pick<Metadata, 'allVersions' | 'version' | 'listing' | 'file'>
  formats: readonly Format[]
  registry: Pick<Registry, 'members'>
  indexer: Pick<Indexer, 'include'>
}

const EMPTY_LIST = sha256('')

/** The caller first waits for the builds that are due. Throws `unavailable`, and names the members. */
export async function completeIndexes(parts: CompletenessParts, source: RepositoryRecord): Promise<void> {
  const format = parts.formats.find(({ name }) => name === source.format)
  const remote = parts.registry.members(source).filter(({ record }) => record.type === 'remote')
  if (source.type !== 'virtual' || !format?.indexSets || remote.length === 0) return
  const { merging, documents } = format.upstream?.indexSets ?? {}
  // Where the public key has a set to itself, no other set brings it along.
  const keySet = merging?.keySet !== undefined && documents?.(merging.keySet).length === 0 ? merging.keySet : undefined
  if (keySet !== undefined) await parts.indexer.include(source, keySet)
  const layout = { keySet, hasSeveral: merging?.keySet !== undefined }
  const scopes = merging
    ? await leftOutOfSets(parts, source, await setsInUse(parts, source, format.indexSets, layout), remote)
    : (await Promise.all(remote.map((member) => withoutList(parts, format, member)))).flat()
  const keys = remote.flatMap(({ record }) => (scopes.includes(record.scope) ? record.key : []))
  if (keys.length === 0) return
  const sentence = `A snapshot of ${source.key} would lack the packages of ${keys.join(', ')}, because an upstream cannot be read`
  throw new RegistryError('unavailable', `${sentence}. Try again when it answers, or remove it from the members`, {
    code: 'snapshot_incomplete',
    retryAfter: 30,
  })
}

/**
 * No upstream tells which suites or branches it has, so a snapshot lacks those that nobody has read. Returns a sentence that says
 * so, after `completeIndexes`. undefined: the repository has one index for everything, or no upstream.
 */
export async function unreadSetsWarning(
  parts: CompletenessParts,
  source: RepositoryRecord,
): Promise<string | undefined> {
  const { merging } = parts.formats.find(({ name }) => name === source.format)?.upstream?.indexSets ?? {}
  const hasUpstream = parts.registry.members(source).some(({ record }) => record.type === 'remote')
  if (source.type !== 'virtual' || merging?.keySet === undefined || !hasUpstream) return undefined
  const sets: string[] = []
  for await (const { package: set } of recordedSets(parts.metadata, source)) if (set !== merging.keySet) sets.push(set)
  const has =
    sets.length === 0 ? 'It has no suite or branch of an upstream' : `It has only the indexes in ${sets.join(', ')}`
  return `${has}. If clients need another one, let one of them read it through ${source.key}, and take a new snapshot.`
}

/** For formats whose common indexes are built and recorded. Returns scopes. */
async function leftOutOfSets(
  { metadata, indexer }: CompletenessParts,
  source: RepositoryRecord,
  sets: ReadonlySet<string>,
  remote: readonly RepositoryMember[],
): Promise<string[]> {
  const scopes: string[] = []
  for (const set of sets) {
    const isBuilt = await indexer.include(source, set).catch(ignoreOutage)
    if (isBuilt === false) continue
    const built = await metadata.version(source.scope, set, '')
    const { absent = [], leftOut = [] } = built ? notesIn(built.meta) : {}
    const expected = remote.map(({ record }) => record.scope).filter((scope) => !absent.includes(scope))
    const unread = [...leftOut]
    // The set could not be built, or not since the member was added.
    for (const scope of expected) if (!(await metadata.version(scope, set, ''))) unread.push(scope)
    // A build that fails although all members have given their documents lacks a list of one of them.
    scopes.push(...(isBuilt || unread.length > 0 ? unread : expected))
  }
  return scopes
}

/**
 * Returns the sets that have been built, those with local packages, and those that remote members have; as a last resort those of an empty
 * repository. An upstream's outage must not stop a snapshot because of any other set.
 */
async function setsInUse(
  { metadata, registry }: CompletenessParts,
  source: RepositoryRecord,
  support: IndexSetSupport,
  { keySet, hasSeveral }: { keySet: string | undefined; hasSeveral: boolean },
): Promise<Set<string>> {
  const sets = new Set<string>()
  for await (const { package: set } of recordedSets(metadata, source)) if (set !== keySet) sets.add(set)
  const takesRemote = hasSeveral || sets.size === 0
  for (const { record } of registry.members(source).filter(({ record }) => record.type === 'local' || takesRemote))
    for await (const { package: set, meta } of recordedSets(metadata, record))
      if (record.type !== 'local' || hasPackages(meta)) sets.add(set)
  return sets.size > 0 ? sets : new Set(support.lists(source).map((list) => support.setOf(list)))
}

function hasPackages(meta: string): boolean {
  return Object.values(notesOf(meta).lists).some((digest) => digest !== EMPTY_LIST)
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
