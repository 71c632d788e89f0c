/** Build records. They learn of publishes on their way to the ledger, so this feature is opened before admission. */

import type { ProcessParts } from '../../feature.js'
import { feature } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { buildEndpoints } from './builds.endpoints.js'
import { openBuilds } from './open.js'

export const buildsFeature = feature({
  open: ({ storage, log, life }: ProcessParts & { storage: PrimaryStorage }) => {
    const builds = openBuilds(storage, log, life)
    return { builds, publishLedger: builds.ledger }
  },
  endpoints: [buildEndpoints],
})
