/**
 * Creates, changes, purges and removes build caches, each with one commit. Changes wait in the same queue as those of repositories, projects
 * and users. So no change overwrites another, and a cache and a repository cannot take one key at the same time.
 */

import { randomBytes } from 'node:crypto'
import { type BuildCacheRecord, withRemoval } from '../../../protocol/contract/records/build-cache.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { checkKey } from '../../packages/repositories/draft.js'
import type { Directory } from '../../people/accounts/directory.js'
import type { CachePurge, PurgedWriter } from './purge.js'
import { type CacheChanges, withSettings } from './settings.js'

export interface CacheRecordsParts {
  metadata: Metadata
  accounts: { directory: Pick<Directory, 'turn' | 'commit'> }
  now: () => string
}

/** Returns the cache as it is while no other change is under way, or throws if the caller may not change it. */
type CurrentCache = () => BuildCacheRecord

export class CacheRecords {
  readonly #parts: CacheRecordsParts

  constructor(parts: CacheRecordsParts) {
    this.#parts = parts
  }

  create(key: string, changes: CacheChanges, by: string): Promise<BuildCacheRecord> {
    const { metadata, now } = this.#parts
    return this.#save(by, () => {
      // The address of a cache does not begin with its key, so it may have the name of a format, such as `gradle`.
      checkKey(key, { metadata, formats: [] })
      const renamed = metadata.repositories().find(({ formerNames }) => formerNames?.includes(key))
      if (renamed)
        throw new RegistryError('conflict', `${key} leads to ${renamed.key} already`, { code: 'address_taken' })
      const lists = { sources: [], branches: [], accounts: [], fillers: [], removals: [] }
      const blank = { key, description: '', public: false, ...lists, since: randomId(), createdAt: now() }
      return withSettings(blank, changes, metadata)
    })
  }

  /** A node that joins or leaves the fillers loses its entries, so that none counts from a time in which it was not trusted. */
  update(current: CurrentCache, changes: CacheChanges, by: string): Promise<BuildCacheRecord> {
    return this.#save(by, () => {
      const before = current()
      const after = withSettings(before, changes, this.#parts.metadata)
      const dropped = [...new Set(before.fillers).symmetricDifference(new Set(after.fillers))]
      return this.#without(
        after,
        dropped.map((name) => ({ of: 'node', name })),
        by,
      )
    })
  }

  purge(current: CurrentCache, { writers }: CachePurge, by: string): Promise<BuildCacheRecord> {
    return this.#save(by, () => (writers === 'all' ? emptied(current()) : this.#without(current(), writers, by)))
  }

  /** Grants that name exactly this cache are removed with it. */
  remove(current: CurrentCache, by: string): Promise<void> {
    const { metadata, accounts } = this.#parts
    return accounts.directory.turn.run(async () => {
      const { key } = current()
      const grants = metadata.accessAll('grant').filter(({ repository }) => repository === key)
      const drops = grants.map(({ id }): Step => ({ kind: 'access', subject: 'grant', id, record: null }))
      await accounts.directory.commit([{ kind: 'access', subject: 'buildCache', id: key, record: null }, ...drops], by)
    })
  }

  #without(cache: BuildCacheRecord, writers: readonly PurgedWriter[], by: string): BuildCacheRecord {
    const at = this.#parts.now()
    return writers.reduce((record, writer) => withRemoval(record, { id: randomId(), ...writer, at, by }), cache)
  }

  #save(by: string, make: () => BuildCacheRecord): Promise<BuildCacheRecord> {
    const { directory } = this.#parts.accounts
    return directory.turn.run(async () => {
      const record = make()
      await directory.commit([{ kind: 'access', subject: 'buildCache', id: record.key, record }], by)
      return record
    })
  }
}

/** The removal of a job also keeps that job from writing again, so it stays. It gets a new id, because no entry may name a known one. */
function emptied(cache: BuildCacheRecord): BuildCacheRecord {
  const removals = cache.removals.filter(({ of }) => of === 'job').map((removal) => ({ ...removal, id: randomId() }))
  return { ...cache, since: randomId(), removals }
}

function randomId(): string {
  return randomBytes(8).toString('hex')
}
