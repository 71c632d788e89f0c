/** The metrics of upstreams, by host. Only auditors see the hosts; others get the sums. */
import type { Metrics } from '../../../protocol/process/observe/metrics.js'
import type { UpstreamClient } from './client.js'
import type { HostTraffic } from './health.js'

export function observeUpstreams(metrics: Metrics, client: Pick<UpstreamClient, 'hosts'>): void {
  const byHost =
    (read: (known: HostTraffic) => number, labels = {}) =>
    () =>
      client.hosts().map((known) => ({ labels: { host: known.origin, ...labels }, value: read(known) }))
  const outcomes = (['answered', 'failed'] as const).map((outcome) => byHost((known) => known[outcome], { outcome }))
  metrics.counter('cairn_upstream_requests_total', 'Requests to upstreams. 429 and 5xx count as failed.', () =>
    outcomes.flatMap((read) => read()),
  )
  metrics.counter(
    'cairn_upstream_wait_seconds_total',
    'Time until upstreams began the replies that count as answered.',
    byHost(({ waitedMs }) => waitedMs / 1000),
  )
  metrics.counter(
    'cairn_upstream_received_bytes_total',
    'Bytes that upstreams sent.',
    byHost(({ bytes }) => bytes),
  )
  metrics.gauge(
    'cairn_upstream_failing',
    'Hosts whose last request failed, or that are left alone for a while.',
    byHost(({ isFailing }) => Number(isFailing)),
  )
  metrics.gauge(
    'cairn_upstream_requests_waiting',
    'Requests that wait for their turn.',
    byHost(({ waiting }) => waiting),
  )
}
