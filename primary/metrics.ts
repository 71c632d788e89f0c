/** The metrics of a primary, besides those of its requests. */

import { Metrics } from '../protocol/observe/metrics.js'
import type { Advisories } from './advisories/advisories.js'
import type { BackupWatch } from './backups/jobs.js'
import type { SnapshotPublisher } from './database/log/snapshots.js'
import type { OpenFleet } from './fleet/open.js'
import type { Jobs } from './jobs/jobs.js'
import type { StoreMaintenance } from './packages/repositories/store-maintenance.js'
import type { ExpiringCredentials } from './people/accounts/expiring.js'
import type { OpenPlugins } from './plugins/open.js'
import type { PrimaryStorage } from './storage/open.js'
import type { Webhooks } from './webhooks/webhooks.js'

export interface MetricsParts {
  storage: PrimaryStorage
  fleet: OpenFleet
  snapshots: SnapshotPublisher
  maintenance: StoreMaintenance
  expiring: ExpiringCredentials
  jobs: Jobs
  backups: BackupWatch
  webhooks: Webhooks
  plugins: OpenPlugins
  advisories: Advisories
}

/** The only primary is active, too. */
export function observeRole(metrics: Metrics, isActive: boolean): void {
  metrics.gauge('cairn_primary_active', 'Whether this primary is the active one (1), or a standby (0).', () =>
    Number(isActive),
  )
}

export function primaryMetrics({
  storage,
  fleet,
  snapshots,
  maintenance,
  expiring,
  jobs,
  backups,
  webhooks,
  plugins,
  advisories,
}: MetricsParts): Metrics {
  const { state, ledger, pieceRequests } = storage
  const metrics = new Metrics('primary')
  observeRole(metrics, true)
  metrics.gauge('cairn_log_number', 'Number of the newest change.', () => state.head.number)
  metrics.gauge(
    'cairn_snapshot_number',
    'Number of the last change in the newest snapshot for new nodes.',
    () => snapshots.number,
  )
  metrics.gauge(
    'cairn_scrubbed_bytes_total',
    'Bytes read from disk to look for damage.',
    () => maintenance.scrubbedBytes,
  )
  metrics.gauge('cairn_jobs_failed', 'Kinds of jobs whose last run failed.', () => jobs.failing())
  metrics.gauge('cairn_webhooks_failing', 'Webhooks whose receiver fails, paused ones included.', () =>
    webhooks.failing(),
  )
  metrics.gauge('cairn_plugins_failing', 'Plugins whose last run failed.', () => plugins.runtime.failing)
  backups.whenWatched(() => {
    metrics.gauge('cairn_backup_age_seconds', 'Seconds since the newest backup.', () => backups.ageSeconds)
    metrics.gauge('cairn_backup_late', 'Whether the newest backup is too old (1), or not (0).', () =>
      Number(backups.isLate),
    )
  })
  metrics.gauge('cairn_fleet_blob_bytes_total', 'Bytes of blobs sent to nodes.', () => fleet.blobBytes())
  metrics.gauge('cairn_feeds', 'Nodes connected to the feed of this primary.', () => pieceRequests.nodes)
  metrics.gauge(
    'cairn_node_alarms',
    'Nodes that reject the log signed here, or that run twice.',
    () => fleet.nodes.alarms,
  )
  metrics.gauge(
    'cairn_database_behind',
    'Whether the database lacks committed changes, so that nothing can be written (1), or not (0).',
    () => Number(ledger.isBehind),
  )
  metrics.gauge(
    'cairn_credentials_due',
    'Tokens, secrets, certificates and keys of machines that expire soon or have expired.',
    () => expiring.due.length,
  )
  metrics.gauge('cairn_repositories', 'Repositories.', () => state.repositories().length)
  advisories.observe(metrics)
  return metrics
}
