/** How often a node looks after leases. Most fleets have none, and their nodes need not wake every second. */
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

const [WITH_LEASES_MS, WITHOUT_MS] = [1000, 5000]

export function leaseIntervalMs(metadata: Pick<Metadata, 'accessAll'>): number {
  return metadata.accessAll('lease').some(({ closed }) => !closed) ? WITH_LEASES_MS : WITHOUT_MS
}
