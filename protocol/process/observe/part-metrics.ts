/** The metrics that primaries and nodes have in common. */
import { statfs } from 'node:fs/promises'
import type { Metrics } from './metrics.js'
import type { TrafficTally } from './traffic.js'

/** `data`: the part's folder. `labels`: what `/health` tells everybody about the part. */
export function observePart(
  metrics: Metrics,
  data: string,
  labels: { version: string; fleet: string; name?: string },
): void {
  metrics.gauge('cairn_info', 'Always 1. The labels name the version, the fleet and the node.', () => [
    { labels, value: 1 },
  ])
  const disk = (count: 'blocks' | 'bavail') => statfs(data).then((found) => found[count] * found.bsize)
  metrics.gauge('cairn_disk_size_bytes', 'Size of the disk with the data.', () => disk('blocks'))
  metrics.gauge('cairn_disk_free_bytes', 'Free space on the disk with the data.', () => disk('bavail'))
}

export function observeDownloads(metrics: Metrics, { totals }: TrafficTally): void {
  const bySource = (unit: 'files' | 'bytes') => () =>
    totals.map((total) => ({ labels: { source: total.source }, value: total[unit] }))
  metrics.counter('cairn_downloads_total', 'Files sent to clients, by where they came from.', bySource('files'))
  metrics.counter('cairn_download_bytes_total', 'Bytes of these files.', bySource('bytes'))
}
