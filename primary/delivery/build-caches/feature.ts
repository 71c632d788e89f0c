/** Build caches: their settings, the entries that the primary keeps, and the exchange of protected entries between offices. */

import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { feature, type ProcessParts } from '../../feature.js'
import { cacheEndpoints } from './caches.endpoints.js'
import { CacheReports } from './reports.js'

function open({ metadata, nowMs }: ProcessParts & { metadata: Metadata }) {
  return { cacheReports: new CacheReports(metadata, () => ({ budget: 0, caches: [] }), nowMs) }
}

export const buildCachesFeature = feature({
  open,
  endpoints: [cacheEndpoints],
  configuration: () => import('./configuration.js'),
})
