/** Build caches at a node: it answers build tools from its own store and its site's, and exchanges protected entries with the primary. */

import { BUILD_TOOLS } from '../../formats/build-tools/tools.js'
import type { BuildCacheRecord } from '../../protocol/contract/records/build-cache.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import { cacheAsRepository } from '../../protocol/registry/access/cache-rights.js'
import { isWithinLimits } from '../../protocol/registry/access/rule.js'
import { CacheAnswers } from '../../protocol/registry/build-cache/answers.js'
import { CacheKeeper } from '../../protocol/registry/build-cache/keeper.js'
import { cacheProblems, observeCaches } from '../../protocol/registry/build-cache/observation.js'
import type { Registry } from '../../protocol/registry/serving/registry.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import type { NodeAccessParts } from '../access/feature.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { LinkParts } from '../link/feature.js'
import type { MeshParts } from '../mesh/feature.js'
import type { RecordGaps } from '../outdated/gaps.js'
import type { OutdatedGuard } from '../outdated/guard.js'
import type { ReplicaParts } from '../replica/feature.js'
import { CacheOffices } from './offices.js'
import { CacheSite } from './site.js'
import { NewsWait } from './waiting.js'

interface BuildCacheNeeds extends NodeProcessParts, LinkParts, ReplicaParts, MeshParts, NodeAccessParts {
  cache: Cache
  gaps: RecordGaps
  guard: OutdatedGuard
  registry: Registry
}

export const buildCacheFeature = nodeFeature({
  open: openBuildCaches,
  observe: ({ cacheKeeper, cacheOffices }, metrics) => {
    observeCaches(cacheKeeper, metrics)
    metrics.counter('cairn_build_cache_exchanged_bytes_total', 'Bytes of entries to and from the primary.', () =>
      Object.entries(cacheOffices.traffic).map(([direction, value]) => ({ labels: { direction }, value })),
    )
  },
  checks: ({ cacheKeeper, state, self }) => ({
    'build caches': () =>
      cacheProblems(
        'This node',
        cacheKeeper.report(),
        (key) => !!state.access('buildCache', key)?.fillers.includes(self.node),
      ),
  }),
})

function openBuildCaches(parts: BuildCacheNeeds) {
  const { settings, self, state, replica, link, mesh, limits, gate, gaps, registry, life, log } = parts
  const onError = (error: unknown) =>
    log.warn(errorFields(error), 'entries of build caches were not exchanged or tidied')
  const holds = (cache: BuildCacheRecord) => parts.holds(cacheAsRepository(cache))
  const isCurrent = (cache: BuildCacheRecord | undefined) =>
    cache !== undefined && holds(cache) && !gaps.isInLog && gate.stale(cacheAsRepository(cache)) === undefined
  const offices = new CacheOffices({
    link,
    limits,
    packages: parts.primaryBytes,
    caches: () => state.accessAll('buildCache').filter(isCurrent),
    logNumber: () => state.head.number,
    report: () => keeper.report(),
    ownShare: (cache, heads) => site.ownShare(cache, heads),
    nowMs: Date.now,
    ending: life.ending,
    onError,
  })
  const keeper: CacheKeeper = new CacheKeeper({
    settings,
    metadata: state,
    machine: { id: self.node, key: () => self.key, primaryKeys: () => replica.keys.at(replica.logTime) },
    life,
    nowMs: Date.now,
    onError,
    isComplete: () => replica.isComplete && !gaps.isInLog,
    onOpened: async (opened) => {
      parts.cache.yielding = opened.entries.store.shelves.yielding
      // A temporary node is gone before anything that it has fetched ahead could be of use.
      if (!self.ephemeral) await offices.start(opened)
    },
  })
  life.onClose(() => offices.close())
  const site: CacheSite = new CacheSite({
    mesh,
    limits,
    entries: async () => (await keeper.opened()).entries,
    mayHold: ({ repositories }, key) => isWithinLimits(repositories, { key, public: false }),
    isFiller: ({ sub }, key) => state.access('buildCache', key)?.fillers.includes(sub) === true,
    mayShare: (key) => isCurrent(state.access('buildCache', key)),
    use: offices,
    ending: life.ending,
  })
  const news = new NewsWait(parts)
  const answers = new CacheAnswers({
    metadata: state,
    gate,
    tools: BUILD_TOOLS,
    nowMs: Date.now,
    keeper,
    neighbours: site,
    isForRepository: (request) => registry.formatAt(request) !== undefined,
    requireCurrent: (request) => news.before(request),
    holds,
  })
  return { cacheKeeper: keeper, cacheOffices: offices, cacheAnswers: answers }
}
