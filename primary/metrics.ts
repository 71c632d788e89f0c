/** The metrics of a primary, besides those of its requests. */

import { Metrics } from '../protocol/observe/metrics.js'
import { observeDownloads } from '../protocol/observe/part-metrics.js'
import type { TrafficTally } from '../protocol/observe/traffic.js'
import type { BackupWatch } from './backups/jobs.js'
import type { SnapshotPublisher } from './database/log/snapshots.js'
import type { OpenFleet } from './fleet/open.js'
import type { OpenPlugins } from './integrations/plugins/open.js'
import type { Webhooks } from './integrations/webhooks/webhooks.js'
import type { Jobs } from './jobs/jobs.js'
import type { StoreMaintenance } from './packages/repositories/store-maintenance.js'
import { observeUpstreams } from './packages/upstream/metrics.js'
import type { PrimaryUpstreams } from './packages/upstream/open.js'
import type { ExpiringCredentials } from './people/accounts/expiring.js'
import type { Advisories } from './protection/advisories/advisories.js'
import type { PrimaryStorage } from './storage/open.js'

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
  upstreams: PrimaryUpstreams
  traffic: TrafficTally
  /** The checks of `/ready`. undefined: nothing is wrong. */
  databaseProblem: () => Promise<string | undefined>
  contentProblem: () => Promise<string | undefined>
  advisories: Advisories
}

/** The only primary is active, too. */
export function observeRole(metrics: Metrics, isActive: boolean): void {
  metrics.gauge('cairn_primary_active', 'Whether this primary is the active one (1), or a standby (0).', () =>
    Number(isActive),
  )
}

export function primaryMetrics(parts: MetricsParts): Metrics {
  const { storage, fleet, snapshots, maintenance, expiring, jobs, backups, webhooks, plugins, advisories } = parts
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
  observeStorage(metrics, parts)
  observeNodes(metrics, fleet)
  observeUpstreams(metrics, parts.upstreams.client)
  observeDownloads(metrics, parts.traffic)
  return metrics
}

function observeStorage(metrics: Metrics, { storage, databaseProblem, contentProblem }: MetricsParts): void {
  const { pool, ledger } = storage
  const selected = (text: string) => async () => Number((await pool.query<{ value: string }>(text)).rows[0]?.value ?? 0)
  metrics.gauge('cairn_database_up', 'Whether the database answers and has space (1), or not (0).', async () =>
    Number((await databaseProblem()) === undefined || ledger.isBehind),
  )
  metrics.gauge('cairn_content_store_up', 'Whether the place with the files answers (1), or not (0).', async () =>
    Number((await contentProblem()) === undefined),
  )
  metrics.gauge('cairn_database_queries_waiting', 'Queries that wait for a connection.', () => pool.waitingCount)
  metrics.gauge(
    'cairn_database_bytes',
    'Size of the database.',
    selected('select pg_database_size(current_database()) as value'),
  )
  metrics.gauge(
    'cairn_stored_bytes',
    'Space that the repositories use. A file counts once in each repository that has it.',
    selected('select sum(stored_bytes) as value from repository_use'),
  )
}

function observeNodes(metrics: Metrics, { nodes }: OpenFleet): void {
  const inState = async (wanted: string) =>
    (await nodes.list()).filter(({ state, replacedBy }) => state === wanted && replacedBy === undefined)
  metrics.gauge('cairn_nodes', 'Nodes that have joined to stay, by whether they report.', () =>
    Promise.all(
      ['online', 'offline'].map(async (state) => ({ labels: { state }, value: (await inState(state)).length })),
    ),
  )
  metrics.gauge('cairn_node_lag_changes', 'Most changes that an online node has not applied yet.', async () =>
    Math.max(0, ...(await inState('online')).map(({ lag }) => lag ?? 0)),
  )
}
