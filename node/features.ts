/**
 * The features of a node, in the order in which they are opened, and then started. Each may use the parts of those above it (feature.ts).
 * What they open and start is closed in the reverse order.
 */

import { accessFeature } from './access/feature.js'
import { advisoriesFeature, advisoryUpdatesFeature } from './advisories/feature.js'
import { aheadFeature } from './ahead/feature.js'
import { buildCacheFeature } from './build-cache/feature.js'
import { blobsFeature, cacheFeature } from './cache/feature.js'
import { clientPackageFeature } from './client-package/feature.js'
import type { NodeProcessParts } from './feature.js'
import { NodeFeatures } from './feature-list.js'
import { heartbeatFeature } from './heartbeat/feature.js'
import { leaseDeliveryFeature, leaseFeature, pendingFeature } from './lease/feature.js'
import { linkFeature } from './link/feature.js'
import { membershipFeature, primaryAddressFeature } from './membership/feature.js'
import { meshFeature, meshPortsFeature } from './mesh/feature.js'
import { newsFeature } from './news/feature.js'
import { originFeature } from './origin/feature.js'
import { outdatedFeature } from './outdated/feature.js'
import { patchesFeature } from './patches/feature.js'
import { pushesFeature } from './pushes/feature.js'
import { replicaFeature } from './replica/feature.js'
import { catalogueFeature, readCachesFeature, repositoriesFeature } from './repositories/feature.js'
import { lockReportsFeature, syncFeature } from './sync/feature.js'
import { downloadCountsFeature, trafficFeature } from './traffic/feature.js'

export const NODE_FEATURES = new NodeFeatures<NodeProcessParts>()
  .add(linkFeature)
  // The cache is the first to use the disk: if that is full, it makes room for the others.
  .add(cacheFeature)
  .add(pendingFeature)
  .add(replicaFeature)
  .add(membershipFeature)
  .add(accessFeature)
  .add(meshFeature)
  .add(primaryAddressFeature)
  .add(patchesFeature)
  .add(blobsFeature)
  .add(newsFeature)
  .add(downloadCountsFeature)
  .add(pushesFeature)
  .add(leaseFeature)
  .add(advisoriesFeature)
  .add(outdatedFeature)
  .add(readCachesFeature)
  .add(originFeature)
  .add(aheadFeature)
  .add(repositoriesFeature)
  .add(buildCacheFeature)
  .add(lockReportsFeature)
  .add(meshPortsFeature)
  .add(syncFeature)
  .add(catalogueFeature)
  .add(trafficFeature)
  .add(clientPackageFeature)
  // These three only start something, and provide no parts.
  .add(advisoryUpdatesFeature)
  .add(heartbeatFeature)
  .add(leaseDeliveryFeature)

export type NodeParts = Awaited<ReturnType<typeof NODE_FEATURES.open>>
