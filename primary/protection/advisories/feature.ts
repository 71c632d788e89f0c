/** Advisories. Repositories are opened with their lists, while everything else needs repositories, so the list of features has two entries. */

import { FLEET } from '../../../protocol/contract/records/changes.js'
import { failure, warning } from '../../../protocol/process/doctor/examine.js'
import type { KeepingMetadata, KeptBlob } from '../../database/feature-state.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { advisoryEndpoints } from './advisories.endpoints.js'
import { type OpenAdvisoriesParts, openAdvisories, readAdvisories } from './open.js'
import { advisoryExceptionEndpoints, advisoryPolicyEndpoints } from './policy.endpoints.js'
import { sourceWarning } from './source-state.js'
import { advisorySourceEndpoints } from './sources.endpoints.js'

export const advisoryListsFeature = feature({
  open: async ({ storage, log, life }: ProcessParts & { storage: PrimaryStorage }) => ({
    knownAdvisories: await readAdvisories(storage, log, life),
  }),
})

const UNREADABLE =
  'Start a node that has the list, or run `cairn advisory update`. Otherwise remove the source, and add it again'

const OUTDATED =
  'Run `cairn advisory update` or `cairn advisory import`. `cairn advisory sources` shows why an update fails'

export const advisoriesFeature = feature({
  open: async (parts: ProcessParts & OpenAdvisoriesParts) => ({
    advisories: await openAdvisories(parts.settings, parts),
  }),
  endpoints: [advisoryEndpoints, advisorySourceEndpoints, advisoryPolicyEndpoints, advisoryExceptionEndpoints],
  configuration: () => import('./configuration.js'),
  observe: ({ advisories }, metrics) => advisories.observe(metrics),
  checks: ({ advisories }) => ({
    advisories: () => [
      ...(advisories.problem === undefined ? [] : [failure(advisories.problem, UNREADABLE)]),
      ...advisories.sources.all().flatMap((source) => {
        const text = sourceWarning(source, Date.now())
        return text === undefined
          ? []
          : warning(`The source of advisories ${source.id} needs attention. ${text}`, OUTDATED)
      }),
    ],
  }),
  impairment: ({ advisories }) => advisories.problem,
  state: {
    tables: {
      advisory_check: { is: 'rebuilt' },
      advisory_subject: { is: 'rebuilt', repository: 'kept' },
      // Only earlier versions of Cairn use this table.
      advisory_progress: { is: 'rebuilt' },
    },
    blobs: { first: advisoryLists },
  },
})

/** Each list is a listing of the fleet, which keeps it from garbage collection. */
function advisoryLists(metadata: KeepingMetadata): KeptBlob[] {
  return metadata
    .accessAll('advisorySource')
    .flatMap(({ id, list }) => (list ? { stored: list.blob, scope: FLEET, name: `advisories/${id}` } : []))
}
