/** The metric that tells several primaries apart. */
import type { Metrics } from '../../protocol/process/observe/metrics.js'

/** The only primary is active, too. */
export function observeRole(metrics: Metrics, isActive: boolean): void {
  metrics.gauge('cairn_primary_active', 'Whether this primary is the active one (1), or a standby (0).', () =>
    Number(isActive),
  )
}
