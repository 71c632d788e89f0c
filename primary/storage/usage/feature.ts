/** Statistics: what takes the space, what was downloaded and published lately, and when the disk will be full. */

import { formats } from '../../../formats/index.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../open.js'
import { activityEndpoints } from './activity.endpoints.js'
import { diskEndpoint } from './disk.endpoints.js'
import { diskForecast } from './disk-forecast.js'
import { packagesOf } from './known-packages.js'
import { packageUses } from './package-uses.js'
import { usageEndpoints } from './usage.endpoints.js'
import { UsageReports } from './usage-reports.js'

interface UsageParts extends ProcessParts {
  storage: PrimaryStorage
  openSingle: ConstructorParameters<typeof UsageReports>[0]['open']
}

const STATISTICS = { is: 'lost', as: 'counts of downloads, who downloaded, and other statistics' } as const

export const usageFeature = feature({
  open: ({ settings, storage: { pool, state, ledger, usage }, openSingle, nowMs }: UsageParts) => ({
    reports: new UsageReports({ pool, metadata: state, stored: usage, formats, open: openSingle, nowMs }),
    usage: (...scopes: string[]) => ledger.usage(...scopes),
    packageUses: packageUses(pool, usage),
    packageOf: packagesOf(state),
    disk: () => diskForecast(pool, settings.data, nowMs()),
  }),
  endpoints: [activityEndpoints, usageEndpoints, diskEndpoint],
  observe: ({ storage: { pool } }, metrics) =>
    metrics.gauge(
      'cairn_stored_bytes',
      'Space that the repositories use. A file counts once in each repository that has it.',
      async () => {
        const { rows } = await pool.query<{ bytes: string }>('select sum(stored_bytes) as bytes from repository_use')
        return Number(rows[0]?.bytes ?? 0)
      },
    ),
  state: {
    tables: {
      shared_blob: { is: 'derived' },
      package_use: { is: 'derived' },
      repository_use: { is: 'derived' },
      repository_use_day: { ...STATISTICS, repository: 'kept' },
      traffic: STATISTICS,
      // Only earlier versions of Cairn use these tables.
      blob_use: { is: 'derived' },
      usage_position: { is: 'derived' },
    },
  },
})
