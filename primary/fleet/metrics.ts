/** The primary's metrics about its nodes. */

import type { Metrics } from '../../protocol/process/observe/metrics.js'
import type { OpenFleet } from './open.js'

export function observeFleet(
  metrics: Metrics,
  { nodes, blobBytes, patches }: Pick<OpenFleet, 'nodes' | 'blobBytes' | 'patches'>,
): void {
  metrics.gauge('cairn_fleet_blob_bytes_total', 'Bytes of blobs sent to nodes.', blobBytes)
  metrics.gauge('cairn_fleet_patch_bytes_total', 'Bytes of patches sent to nodes.', () => patches.counts.sentBytes)
  metrics.gauge('cairn_patches_made_total', 'Patches that were made for nodes.', () => patches.counts.made)
  metrics.gauge('cairn_node_alarms', 'Nodes that reject the log signed here, or that run twice.', () => nodes.alarms)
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
