/** Repositories: their settings, the registry that serves them, uploads and removals by REST, and the care for their bytes. */

import type { Digest } from '../../../protocol/contract/records/files.js'
import { observeDownloads } from '../../../protocol/process/observe/part-metrics.js'
import { openCaches } from '../../../protocol/registry/serving/caches.js'
import { feature, type ProcessParts } from '../../feature.js'
import { openAhead } from './ahead.js'
import { artifactEndpoints } from './artifacts.endpoints.js'
import { checkConsistency } from './checks.js'
import { witnessOf } from './log-witness.js'
import { type OpenRepositoriesParts, openRepositories } from './open.js'
import { removedEndpoint } from './removed.endpoints.js'
import { repositoryEndpoints } from './repositories.endpoints.js'
import { garbageTask, maintainStore } from './store-maintenance.js'
import { upkeepTask } from './upkeep.js'
import { uploadEndpoints } from './uploads.endpoints.js'

interface RepositoriesFeatureParts extends ProcessParts, OpenRepositoriesParts {
  baselines: { has(digest: Digest): boolean }
}

async function open(parts: RepositoriesFeatureParts) {
  const { settings, storage, declared, jobs, workers, baselines } = parts
  const maintenance = maintainStore(settings, {
    storage,
    declared,
    jobs,
    workers,
    nowMs: storage.clock.nowMs,
    keeps: (digest) => baselines.has(digest),
  })
  const { upstreams, life } = parts
  const ahead = settings.lookAhead
    ? await openAhead(settings.data, { blobs: storage.blobs, origin: upstreams.origin, life })
    : undefined
  const caches = await openCaches(settings, life, witnessOf(storage))
  const opened = openRepositories(settings, parts, caches, ahead)
  const { registry } = opened
  return {
    ...opened,
    maintenance,
    restoreDays: settings.restoreDays,
    formatRoute: registry.handle.bind(registry),
    handleFor: registry.handleFor.bind(registry),
  }
}

const STATISTICS = { is: 'lost', as: 'counts of downloads, who downloaded, and other statistics' } as const

export const repositoriesFeature = feature({
  open,
  endpoints: [repositoryEndpoints, artifactEndpoints, removedEndpoint, uploadEndpoints],
  tasks: [garbageTask, upkeepTask],
  configuration: () => import('./configuration.js'),
  observe: ({ storage, maintenance, traffic }, metrics) => {
    metrics.gauge('cairn_repositories', 'Repositories.', () => storage.state.repositories().length)
    metrics.gauge(
      'cairn_scrubbed_bytes_total',
      'Bytes read from disk to look for damage.',
      () => maintenance.scrubbedBytes,
    )
    observeDownloads(metrics, traffic.own)
  },
  checks: ({ storage, jobs }) => ({ consistency: () => checkConsistency(storage, jobs) }),
  state: {
    tables: {
      // A repository that is restored signs with the key that it had.
      signing_key: { is: 'carried', parcel: 'signing-key', by: 'scope', repository: 'kept' },
      download: { ...STATISTICS, repository: { adopted: ['path', 'day'] } },
      refusal: { ...STATISTICS, repository: 'deleted' },
      downloader: { ...STATISTICS, user: 'kept', repository: { adopted: ['path', 'day', 'user_name', 'address'] } },
    },
  },
})
