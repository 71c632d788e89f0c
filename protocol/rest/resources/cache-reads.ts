/** Lists build caches from the replicated records, so that a node answers even while it is cut off. */

import type { BuildCacheRecord } from '../../contract/records/build-cache.js'
import type { Principal } from '../../contract/records/principal.js'
import { cacheAsRepository } from '../../registry/access/cache-rights.js'
import type { Gate } from '../../registry/access/gate.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { pageFrom } from '../shapes/page.js'
import { cacheResource, type ShownCache } from './cache.js'
import { endpointsOf, type OperationHandlers } from './endpoints.js'

export interface CacheReadParts {
  metadata: Pick<Metadata, 'access' | 'accessAll'>
  gate: Gate
}

export function cacheReadHandlers(
  parts: CacheReadParts,
): Pick<OperationHandlers<typeof cacheResource>, 'list' | 'get'> {
  return {
    list: async ({ principal, query }) => {
      const seen = parts.metadata.accessAll('buildCache').filter((cache) => seesCache(parts.gate, principal, cache))
      const sorted = seen.toSorted((a, b) => (a.key < b.key ? -1 : 1))
      const { items, next } = pageFrom(sorted, ({ key }) => key, query)
      return { items: items.map((cache) => cacheJson(parts, principal, cache)), next }
    },
    get: async ({ principal, params }) => cacheJson(parts, principal, visibleCache(parts, principal, params.key)),
  }
}

/** The endpoints that a node answers itself. */
export function cacheReadEndpoints(parts: CacheReadParts) {
  const { list, get } = cacheResource.operations
  return endpointsOf({ ...cacheResource, operations: { list, get } }, cacheReadHandlers(parts))
}

/** Throws `missing`, also for a cache that the principal may not see. */
export function visibleCache({ metadata, gate }: CacheReadParts, principal: Principal, key: string): BuildCacheRecord {
  const cache = metadata.access('buildCache', key)
  if (cache && seesCache(gate, principal, cache)) return cache
  throw new RegistryError('missing', `There is no build cache ${key} that you may see`, { code: 'cache_missing' })
}

export function cacheJson(parts: CacheReadParts, principal: Principal, cache: BuildCacheRecord): ShownCache {
  const { metadata, gate } = parts
  const { key, description, project = null, sources, branches } = cache
  const general = { key, description, public: cache.public, project, created_at: cache.createdAt }
  if (!gate.mayReadConfiguration(principal) && !gate.decide(principal, 'audit', cacheAsRepository(cache)).allowed)
    return general
  const nameOf = (id: string): string => shownNodeName(id, metadata)
  return {
    ...general,
    sources,
    branches,
    accounts: cache.accounts.map(({ name }) => name),
    fillers: cache.fillers.filter((id) => metadata.access('node', id)?.revoked === false).map(nameOf),
    removals: cache.removals.map(({ of, name, at, by }) => ({ of, name: of === 'node' ? nameOf(name) : name, at, by })),
    warnings: settingWarnings(parts, cache),
  }
}

/** The id stands in for a name that another member of the fleet has, too. */
export function shownNodeName(id: string, metadata: CacheReadParts['metadata']): string {
  const name = metadata.access('node', id)?.name
  const isShared = metadata.accessAll('node').some((one) => one.name === name && one.id !== id && !one.revoked)
  return name && !isShared ? name : id
}

export function settingWarnings({ metadata, gate }: CacheReadParts, cache: BuildCacheRecord): string[] {
  const { key, sources, branches, accounts } = cache
  if ((sources.length === 0 || branches.length === 0) && accounts.length === 0)
    return [
      `Nothing can write the protected entries of ${key}, because it names neither a source repository with a branch nor an account.`,
    ]
  return accounts.flatMap(({ name }) => {
    const user = metadata.access('user', name)
    if (user && gate.decide({ name, user, token: undefined }, 'write', cacheAsRepository(cache)).allowed) return []
    return [`The account ${name} cannot write to ${key} until a grant or a role allows it.`]
  })
}

function seesCache(gate: Gate, principal: Principal, cache: BuildCacheRecord): boolean {
  return gate.mayReadConfiguration(principal) || gate.sees(principal, cacheAsRepository(cache))
}
