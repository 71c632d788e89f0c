/** Build records. They learn of publishes on their way to the ledger, so this feature is opened before admission. */

import { feature, type ProcessParts } from '../../feature.js'
import type { FindUsingBuilds } from '../../protection/who-uses/report.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { buildEndpoints } from './builds.endpoints.js'
import { openBuilds } from './open.js'
import { BuildReader, type BuildReaderParts } from './reader.js'
import { usingBuilds } from './using-builds.js'

const BUILDS = { is: 'lost', as: 'build records' } as const

export const buildsFeature = feature({
  open: (parts: ProcessParts & BuildReaderParts & { storage: PrimaryStorage }) => {
    const builds = openBuilds(parts.storage, parts.log, parts.life)
    const findUsingBuilds: FindUsingBuilds = (principal, ...asked) =>
      usingBuilds(new BuildReader(parts, principal), ...asked)
    return { builds, publishLedger: builds.ledger, findUsingBuilds }
  },
  endpoints: [buildEndpoints],
  state: {
    tables: {
      // The column `owner_since` tells the owner from a later user of the same name.
      build: { ...BUILDS, user: 'kept' },
      build_input: { ...BUILDS, repository: { adopted: [] } },
      build_output: { ...BUILDS, repository: { adopted: [] } },
    },
  },
})
