/** Metrics about the advisories that a machine has. */
import type { Metrics } from '../../process/observe/metrics.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { AdvisoryLists } from './lists.js'

export function observeAdvisories(metrics: Metrics, metadata: Pick<Metadata, 'accessAll'>, lists: AdvisoryLists): void {
  metrics.gauge('cairn_advisories', 'Advisories in all sources, without withdrawn ones.', () =>
    metadata.accessAll('advisorySource').reduce((sum, { list }) => sum + (list?.counts.advisories ?? 0), 0),
  )
  metrics.gauge(
    'cairn_advisory_lists_behind',
    'Sources of advisories whose newest list this machine does not have.',
    () => lists.behind,
  )
}
