/** The features of a primary, in the order in which they are opened. Each may use the parts of those above it (feature.ts). */

import type { Format } from '../protocol/format/format.js'
import { backupsFeature } from './backups/feature.js'
import { rescueFeature } from './backups/rescue/feature.js'
import type { DeclaredState } from './database/declared-state.js'
import { logFeature } from './database/log/feature.js'
import { buildCachesFeature } from './delivery/build-caches/feature.js'
import { buildsFeature } from './delivery/builds/feature.js'
import { releasesFeature } from './delivery/releases/feature.js'
import type { ProcessParts } from './feature.js'
import { PrimaryFeatures } from './feature-list.js'
import { fleetFeature } from './fleet/feature.js'
import { importFeature } from './import/feature.js'
import { configurationFeature } from './integrations/configuration/feature.js'
import type { ConfigurableFeatures } from './integrations/configuration/target.js'
import { messagesFeature } from './integrations/messages/feature.js'
import { pluginsFeature } from './integrations/plugins/feature.js'
import { webhooksFeature } from './integrations/webhooks/feature.js'
import { jobsFeature } from './jobs/feature.js'
import type { StartWorker } from './jobs/workers/child.js'
import { workersFeature } from './jobs/workers/feature.js'
import { admissionFeature } from './packages/admission/feature.js'
import { browsingFeature } from './packages/feature.js'
import { repositoriesFeature } from './packages/repositories/feature.js'
import { retentionFeature } from './packages/retention/feature.js'
import { snapshotsFeature } from './packages/snapshots/feature.js'
import type { UpstreamClientOptions } from './packages/upstream/client.js'
import { upstreamsFeature } from './packages/upstream/feature.js'
import { ciFeature } from './people/ci/feature.js'
import { peopleFeature } from './people/feature.js'
import { identityFeature } from './people/identity/feature.js'
import { machinesFeature } from './people/machines/feature.js'
import { scimFeature } from './people/scim/feature.js'
import { advisoriesFeature, advisoryListsFeature } from './protection/advisories/feature.js'
import { assessmentFeature } from './protection/assessment/feature.js'
import { inventoryFeature } from './protection/inventory/feature.js'
import { protectionOverviewFeature } from './protection/overview/feature.js'
import { rulesFeature } from './protection/rules/feature.js'
import { sbomFeature } from './protection/sbom/feature.js'
import { severitiesFeature } from './protection/severities/feature.js'
import { signaturesFeature } from './protection/signatures/feature.js'
import { whoUsesFeature } from './protection/who-uses/feature.js'
import { contentFeature } from './storage/content/feature.js'
import { storageFeature } from './storage/feature.js'
import type { OpenStorageParts } from './storage/open.js'
import { usageFeature } from './storage/usage/feature.js'

export interface GivenParts extends ProcessParts, Omit<OpenStorageParts, 'clock'> {
  formats: readonly Format[]
  /** This list itself. */
  features: ConfigurableFeatures
  /** How other machines are reached. */
  outside: UpstreamClientOptions
  /** See `PrimaryProgram`. */
  startWorker: StartWorker
  passwordCost: number | undefined
  showPassword: ((password: string) => void) | undefined
}

export const FEATURES = new PrimaryFeatures<GivenParts>()
  .add(storageFeature)
  .add(workersFeature)
  .add(jobsFeature)
  .add(contentFeature)
  .add(logFeature)
  .add(peopleFeature)
  .add(identityFeature)
  .add(ciFeature)
  .add(scimFeature)
  .add(machinesFeature)
  .add(buildsFeature)
  .add(admissionFeature)
  .add(upstreamsFeature)
  .add(advisoryListsFeature)
  .add(repositoriesFeature)
  .add(inventoryFeature)
  .add(signaturesFeature)
  .add(snapshotsFeature)
  .add(rulesFeature)
  .add(backupsFeature)
  .add(advisoriesFeature)
  .add(importFeature)
  .add(webhooksFeature)
  .add(messagesFeature)
  .add(pluginsFeature)
  .add(fleetFeature)
  .add(buildCachesFeature)
  .add(whoUsesFeature)
  .add(assessmentFeature)
  .add(sbomFeature)
  .add(protectionOverviewFeature)
  .add(severitiesFeature)
  .add(releasesFeature)
  .add(retentionFeature)
  .add(rescueFeature)
  .add(usageFeature)
  .add(browsingFeature)
  .add(configurationFeature)

export const DECLARED: DeclaredState = FEATURES.declaredState()

export type PrimaryParts = Awaited<ReturnType<typeof FEATURES.open>>
