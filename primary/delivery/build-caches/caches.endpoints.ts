/**
 * REST endpoints for build caches. Whoever has the action `admin` on a cache changes and purges it. Only system administrators create and
 * remove one, move it to another project, and choose the nodes that fill it.
 */

import type { BuildCacheRecord } from '../../../protocol/contract/records/build-cache.js'
import type { Action } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { cacheAsRepository } from '../../../protocol/registry/access/cache-rights.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { accessRefused, requireAccess } from '../../../protocol/registry/access/refusal.js'
import { cacheResource, type ShownCache } from '../../../protocol/rest/resources/cache.js'
import {
  cacheJson,
  cacheReadHandlers,
  settingWarnings,
  visibleCache,
} from '../../../protocol/rest/resources/cache-reads.js'
import { endpointsOf } from '../../../protocol/rest/resources/endpoints.js'
import { CacheRecords, type CacheRecordsParts } from './cache-records.js'
import { purgeOf } from './purge.js'
import type { CacheReports } from './reports.js'
import { useOf } from './use.js'

interface CacheEndpointParts extends CacheRecordsParts {
  gate: Gate
  cacheReports: Pick<CacheReports, 'all' | 'silence'>
}

const WHEN = 'A node that is cut off removes them when it returns.'

export function cacheEndpoints(parts: CacheEndpointParts) {
  const { metadata, gate, cacheReports } = parts
  const records = new CacheRecords(parts)
  const permitted = (principal: Principal, action: Action, key: string): BuildCacheRecord => {
    const cache = visibleCache(parts, principal, key)
    requireAccess(gate, principal, action, cacheAsRepository(cache))
    return cache
  }
  return endpointsOf(cacheResource, {
    ...cacheReadHandlers(parts),
    create: async ({ body: { key, ...changes }, principal, note }) => {
      const shown = cacheJson(parts, principal, await records.create(key, changes, principal.name))
      Object.assign(note, noteOf(shown, changes))
      return shown
    },
    update: async ({ params, body, principal, note }) => {
      const current = (): BuildCacheRecord => {
        const cache = permitted(principal, 'admin', params.key)
        const moves = body.project !== undefined && body.project !== (cache.project ?? null)
        if ((moves || body.fillers) && !gate.mayAdminister(principal))
          throw accessRefused(gate, principal, 'Only a system administrator changes the project and the fillers.')
        return cache
      }
      const shown = cacheJson(parts, principal, await records.update(current, body, principal.name))
      Object.assign(note, noteOf(shown, body))
      return shown
    },
    delete: ({ params, principal }) => records.remove(() => visibleCache(parts, principal, params.key), principal.name),
    purge: async ({ params, body, principal, note }) => {
      const current = (): BuildCacheRecord => permitted(principal, 'admin', params.key)
      // The right is checked first, because a refusal of the name tells which nodes exist.
      current()
      const purge = purgeOf(body, metadata)
      note.purged = purge.words
      await records.purge(current, purge, principal.name)
      const sentences = [`Purged ${purge.words} from ${params.key}, if there were any.`, WHEN, purge.doubt]
      return { summary: sentences.filter(Boolean).join(' ') }
    },
    use: async ({ params, principal }) => {
      const cache = permitted(principal, 'audit', params.key)
      const use = useOf(cache, cacheReports.all())
      const silence = cacheReports.silence([cache.key])
      const silent = silence ? [`${silence}, so the figures may be incomplete.`] : []
      return { ...use, warnings: [...settingWarnings(parts, cache), ...use.warnings, ...silent] }
    },
  })
}

/** The audit trail gets the values as they were stored, since a refused request may hold a password in an address. */
function noteOf(shown: ShownCache, changes: object): Record<string, string> {
  const changed = Object.entries(shown).filter(([field]) => field in changes)
  return Object.fromEntries(changed.map(([field, value]) => [field, String(value).slice(0, 500)]))
}
