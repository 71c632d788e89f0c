/** Build caches: their settings, the entries that the primary keeps, and the exchange of protected entries between offices. */

import { BUILD_TOOLS } from '../../../formats/build-tools/tools.js'
import { PRIMARY_MACHINE } from '../../../protocol/contract/records/build-cache.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { CacheAnswers } from '../../../protocol/registry/build-cache/answers.js'
import { CacheKeeper } from '../../../protocol/registry/build-cache/keeper.js'
import { observeCaches } from '../../../protocol/registry/build-cache/observation.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { SigningKeys } from '../../database/log/signing.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { Fleet } from '../../fleet/fleet.js'
import { cacheEndpoints } from './caches.endpoints.js'
import { checkCaches } from './checks.js'
import { answerNode } from './exchange.js'
import { CacheReports } from './reports.js'

interface BuildCachesNeeds extends ProcessParts {
  storage: { state: MetadataState; signing: SigningKeys }
  metadata: Metadata
  gate: Gate
  registry: Registry
  fleetPort: Fleet
}

function open({ settings, storage, gate, registry, fleetPort, life, log, nowMs }: BuildCachesNeeds) {
  const { state: metadata, signing } = storage
  const keeper = new CacheKeeper({
    settings,
    metadata,
    machine: { id: PRIMARY_MACHINE, key: () => signing.newest, primaryKeys: () => [] },
    life,
    nowMs,
    onError: (error) => log.warn(errorFields(error), 'the entries of build caches were not tidied'),
  })
  const reports = new CacheReports(metadata, () => keeper.report(), nowMs)
  fleetPort.extend('caches', (node, request) => answerNode({ metadata, gate, keeper, reports }, node, request))
  const cacheAnswers = new CacheAnswers({
    metadata,
    gate,
    tools: BUILD_TOOLS,
    keeper,
    nowMs,
    isForRepository: (request) => registry.formatAt(request) !== undefined,
  })
  return { cacheKeeper: keeper, cacheReports: reports, cacheAnswers }
}

export const buildCachesFeature = feature({
  open,
  observe: ({ cacheKeeper }, metrics) => observeCaches(cacheKeeper, metrics),
  checks: (parts) => ({ 'build caches': () => checkCaches(parts) }),
  endpoints: [cacheEndpoints],
  configuration: () => import('./configuration.js'),
})
