/** Statistics: what takes the space, what was downloaded and published lately, and when the disk and the quotas will be full. */

import { formats } from '../../../formats/index.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../open.js'
import { activityEndpoints } from './activity.endpoints.js'
import { diskForecast } from './disk-forecast.js'
import { pruneDownloads } from './download-history.js'
import { usageHistoryEndpoints } from './history.endpoints.js'
import { packagesOf } from './known-packages.js'
import { observeUsage } from './metrics.js'
import { packageUses } from './package-uses.js'
import { measureContent, pruneSizes } from './size-history.js'
import { usageEndpoints } from './usage.endpoints.js'
import { UsageReports } from './usage-reports.js'

interface UsageParts extends ProcessParts {
  storage: PrimaryStorage
  downloads: { flush: () => Promise<void> }
  openSingle: ConstructorParameters<typeof UsageReports>[0]['open']
}

const STATISTICS = { is: 'lost', as: 'counts of downloads, who downloaded, and other statistics' } as const
/** The size of a day is the last one that was measured on it. */
const MEASURE_MS = 20 * 60_000
const PRUNE_MS = 6 * 3_600_000

function open({ settings, storage, downloads, openSingle, nowMs, life }: UsageParts) {
  const { pool, state, ledger, usage, clock } = storage
  life.regularly(
    () => usage.catchUp().then(() => measureContent(pool, nowMs())),
    MEASURE_MS,
    'the size of the content was not measured',
  )
  life.regularly(
    clock.whenSure(() => pruneSizes(pool, nowMs()).then(() => pruneDownloads(pool, nowMs()))),
    PRUNE_MS,
    'the old history of usage was not removed',
  )
  return {
    reports: new UsageReports({ pool, metadata: state, stored: usage, formats, open: openSingle, nowMs }),
    usage: (...scopes: string[]) => ledger.usage(...scopes),
    packageUses: packageUses(pool, usage),
    packageOf: packagesOf(state),
    countUsage: () => downloads.flush().then(() => usage.catchUp()),
    disk: () => diskForecast(pool, settings.data, nowMs()),
  }
}

export const usageFeature = feature({
  open,
  endpoints: [activityEndpoints, usageEndpoints, usageHistoryEndpoints],
  observe: ({ storage: { pool, state: metadata }, disk, nowMs }, metrics) =>
    observeUsage({ pool, metadata, disk, nowMs }, metrics),
  state: {
    tables: {
      shared_blob: { is: 'derived' },
      package_use: { is: 'derived' },
      repository_use: { is: 'derived' },
      repository_use_day: { ...STATISTICS, repository: 'kept' },
      content_day: STATISTICS,
      download_day: { ...STATISTICS, repository: 'deleted' },
      traffic: STATISTICS,
      // Only earlier versions of Cairn use these tables.
      blob_use: { is: 'derived' },
      usage_position: { is: 'derived' },
    },
  },
})
