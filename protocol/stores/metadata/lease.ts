/**
 * Leases give one node the exclusive right to publish certain names until the lease is closed. Prefixes are literal, so that overlaps can
 * be detected.
 */

import type { LeaseRecord } from '../../contract/records/fleet.js'
import { isIndexSet } from '../../contract/records/packages.js'
import { RegistryError } from '../../runtime/errors.js'
import { intersectPrefixes } from '../../runtime/prefixes.js'
import type { Metadata } from './metadata.js'

type Records = Pick<Metadata, 'access' | 'accessAll'>

/** How far a node's clock may fall behind. Nodes stop publishing this long before a lease ends. */
export const DRIFT_MS = 300_000

/**
 * A proposal accepted by a node gets a provisional log number until it is in the log. Provisional numbers begin here; the time in
 * milliseconds is added.
 */
export const PENDING = 4_000_000_000_000_000
const IN_STAMP = /(^|[.:])4\d{15}(?!\d)/

/** Whether a stamp (`Repository.stamp`) includes a change that is not in the log yet. */
export function isPending(stamp: string): boolean {
  return IN_STAMP.test(stamp)
}

/** Marks a reply that contains changes which the primary does not know yet. */
export const PENDING_HEADER = { 'x-cairn-pending': 'true' }

/** The open lease that covers the name. Index sets are never on lease, whatever their names begin with: only the primary builds them. */
export function leaseOn(scope: string, name: string, metadata: Records): LeaseRecord | undefined {
  if (isIndexSet(name)) return undefined
  return metadata.accessAll('lease').find((lease) => !lease.closed && lease.scope === scope && covers(lease, name))
}

export function covers({ prefixes }: Pick<LeaseRecord, 'prefixes'>, name: string): boolean {
  return prefixes.some((prefix) => name.startsWith(prefix))
}

/** Whether an operator discarded the proposals for this name that were accepted at this time. */
export function isVoided({ voided = [] }: LeaseRecord, name: string, at: string): boolean {
  return voided.some((one) => name.startsWith(one.prefix) && at < one.at)
}

/** Another open lease that shares names with this one. */
export function overlapping({ id, scope, prefixes }: LeaseRecord, metadata: Records): LeaseRecord | undefined {
  const meets = (other: LeaseRecord) =>
    other.prefixes.some((a) => prefixes.some((b) => intersectPrefixes(a, b) !== undefined))
  return metadata
    .accessAll('lease')
    .find((other) => other.id !== id && !other.closed && other.scope === scope && meets(other))
}

/** Throws `conflict`, with the node to publish at. */
export function refuseLeased({ id, node, until }: LeaseRecord, metadata: Records, names: string): never {
  const name = metadata.access('node', node)?.name ?? node
  throw new RegistryError(
    'conflict',
    `${names} is on lease to node ${name} until ${until}: publish there, or end lease ${id} (cairn lease end)`,
    { code: 'leased' },
  )
}
