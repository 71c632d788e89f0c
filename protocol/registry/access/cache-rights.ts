/** Rights on a build cache are decided like those on a repository, because grants, roles and scopes name both by their keys. */

import type { BuildCacheRecord } from '../../contract/records/build-cache.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Metadata } from '../../stores/metadata/metadata.js'

/** The gate remembers its rules by the identity of a record. */
const standIns = new WeakMap<BuildCacheRecord, RepositoryRecord>()

/** The record to give to the gate. It has no scope, so nothing can be opened with it. */
export function cacheAsRepository(cache: BuildCacheRecord): RepositoryRecord {
  const known = standIns.get(cache)
  if (known) return known
  const { key, description, project, createdAt } = cache
  const record: RepositoryRecord = {
    scope: '',
    key,
    name: key,
    format: 'cache',
    type: 'local',
    public: cache.public,
    ...(project !== undefined && { project }),
    redeploy: false,
    description,
    members: [],
    createdAt,
  }
  standIns.set(cache, record)
  return record
}

/** Everything that a grant can name, ordered by key. */
export function repositoriesAndCaches(metadata: Pick<Metadata, 'repositories' | 'accessAll'>): RepositoryRecord[] {
  const caches = metadata.accessAll('buildCache').map(cacheAsRepository)
  if (caches.length === 0) return metadata.repositories()
  return [...metadata.repositories(), ...caches].sort((a, b) => (a.key < b.key ? -1 : 1))
}

export function repositoryOrCache(
  metadata: Pick<Metadata, 'repository' | 'access'>,
  key: string,
): RepositoryRecord | undefined {
  const cache = metadata.access('buildCache', key)
  return cache ? cacheAsRepository(cache) : metadata.repository(key)
}
