/**
 * The common index of a virtual repository leaves out a remote member whose upstream has never answered. A snapshot would lack that member's
 * packages for good, so the upstream is asked once more, and the snapshot is refused if it still cannot be read.
 */
import { RegistryError } from '../../../protocol/errors.js'
import { isIndexSet } from '../../../protocol/format/index-set.js'
import type { Format } from '../../../protocol/format.js'
import { ignoreOutage } from '../../../protocol/kinds/checks.js'
import { ALL_PACKAGES } from '../../../protocol/kinds/listing.js'
import { notesIn } from '../../../protocol/kinds/merged-sets.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { RepositoryRecord } from '../../../protocol/records.js'
import type { Registry } from '../../../protocol/serving/registry.js'
import type { Indexer } from '../index-sets/indexer.js'

export interface CompletenessParts {
  metadata: Pick<Metadata, 'allVersions' | 'version' | 'listing'>
  formats: readonly Format[]
  registry: Pick<Registry, 'members'>
  indexer: Pick<Indexer, 'include'>
}

/** Throws `unavailable`, and names the members. */
export async function refuseIncomplete(parts: CompletenessParts, source: RepositoryRecord): Promise<void> {
  if (source.type !== 'virtual') return
  const scopes = new Set([...(await leftOutOfSets(parts, source)), ...(await withoutList(parts, source))])
  const keys = parts.registry.members(source).flatMap(({ record }) => (scopes.has(record.scope) ? record.key : []))
  if (keys.length === 0) return
  const sentence = `A snapshot of ${source.key} would lack the packages of ${keys.join(', ')}, because an upstream cannot be read`
  throw new RegistryError('unavailable', `${sentence}. Try again when it answers, or remove it from the members`, {
    code: 'snapshot_incomplete',
    retryAfter: 30,
  })
}

/** For formats whose common indexes are built and recorded. Returns scopes. */
async function leftOutOfSets({ metadata, indexer }: CompletenessParts, source: RepositoryRecord): Promise<string[]> {
  const lacking: string[] = []
  for await (const { package: set, meta } of metadata.allVersions(source.scope))
    if (isIndexSet(set) && notesIn(meta).leftOut) lacking.push(set)
  const scopes: string[] = []
  for (const set of lacking) {
    await indexer.include(source, set).catch(ignoreOutage)
    const built = await metadata.version(source.scope, set, '')
    scopes.push(...((built && notesIn(built.meta).leftOut) ?? []))
  }
  return scopes
}

/** For formats whose common index is made for each request, from each upstream's list of all packages. Returns scopes. */
async function withoutList(parts: CompletenessParts, source: RepositoryRecord): Promise<string[]> {
  if (!parts.formats.find(({ name }) => name === source.format)?.upstream?.listing?.parts) return []
  const unread = parts.registry.members(source).map(async ({ record, repository }) => {
    if (record.type !== 'remote' || (await parts.metadata.listing(record.scope, ALL_PACKAGES))) return []
    return (await repository.packages({ limit: 1 }).catch(ignoreOutage)) ? [] : [record.scope]
  })
  return (await Promise.all(unread)).flat()
}
