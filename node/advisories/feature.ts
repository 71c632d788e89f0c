/** The advisories by which this node blocks versions. The copies on its disk are read before it serves anything, and renewed afterwards. */

import { observeAdvisories } from '../../protocol/registry/advisories/gauges.js'
import type { KnownAdvisories } from '../../protocol/registry/advisories/known.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { ReplicaParts } from '../replica/feature.js'
import { type NodeAdvisoriesParts, openAdvisories } from './kept-lists.js'

type AdvisoriesNeeds = NodeProcessParts & ReplicaParts & Pick<NodeAdvisoriesParts, 'blobs' | 'cache'>

export const advisoriesFeature = nodeFeature({
  open: async ({ settings, replica, state, blobs, cache, log, life }: AdvisoriesNeeds) => ({
    advisories: await openAdvisories(settings.data, { state, blobs, cache, nowMs: () => replica.nowMs, log, life }),
  }),
  observe: ({ state, advisories }, metrics) => observeAdvisories(metrics, state, advisories.lists),
})

export const advisoryUpdatesFeature = nodeFeature<{ advisories: KnownAdvisories }>({
  start: ({ advisories }) => void advisories.lists.start(),
})
