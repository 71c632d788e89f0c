/** Releases, their promotion through stages, and copies and moves of versions between other repositories. */

import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { feature } from '../../feature.js'
import type { OpenReleasesParts } from './assemble.js'
import { openReleases } from './open.js'
import { approvalItems, stageGuards } from './protection.js'
import { releaseEndpoints } from './releases.endpoints.js'
import { releaseSbomEndpoint } from './sbom.endpoints.js'
import { stageEndpoints } from './stages.endpoints.js'
import { transferEndpoint } from './transfers.endpoints.js'

interface ReleasesFeatureParts extends Omit<OpenReleasesParts, 'lists'> {
  knownAdvisories: KnownAdvisories
}

export const releasesFeature = feature({
  open: (parts: ReleasesFeatureParts) => ({
    releases: openReleases({ ...parts, lists: parts.knownAdvisories.lists }),
  }),
  endpoints: [stageEndpoints, releaseEndpoints, releaseSbomEndpoint, transferEndpoint],
  configuration: () => import('./configuration.js'),
  guards: stageGuards,
  inbox: approvalItems,
})
