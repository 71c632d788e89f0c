/**
 * A snapshot of a repository keeps what the repository offered at one moment. It is a repository of the same format and kind, whose rows
 * lie in one blob (frozen-rows.ts), so the same kinds and formats serve it. Taking one adds a record to the log and copies no file. The
 * snapshot of a virtual repository has snapshots of the members as its members.
 *
 * The signed rows that a new node starts from are a baseline (log/baseline.ts), although the wire calls them a snapshot, too.
 */

import type { RepositoryRecord, RepositorySnapshot } from '../../contract/records/repositories.js'
import { RegistryError } from '../../runtime/errors.js'

export type SnapshotRecord = RepositoryRecord & { snapshot: RepositorySnapshot }

/**
 * A staleness bound that no node meets. Nodes from before snapshots would take one for an empty repository, and look its names up elsewhere.
 * With this bound they answer 503 for it, and for the virtual repositories that contain it.
 */
export const NOT_FOR_OLDER_NODES = -1

export function isSnapshot(record: RepositoryRecord): record is SnapshotRecord {
  return record.snapshot !== undefined
}

/** How old a node's data about the repository may be, in seconds; undefined: no limit. */
export function stalenessBound({ snapshot, maxStalenessSeconds }: RepositoryRecord): number | undefined {
  return maxStalenessSeconds === NOT_FOR_OLDER_NODES ? snapshot?.maxStalenessSeconds : maxStalenessSeconds
}

/** The scope under which the primary keeps what it knows about a repository's upstream. */
export function sourceScope({ snapshot, scope }: RepositoryRecord): string {
  return snapshot?.source.scope ?? scope
}

export function readOnlySentence(key: string): string {
  return `${key} is a snapshot, and nothing in it can be changed`
}

/** Throws `unsupported` for a snapshot. */
export function refuseSnapshot({ key, snapshot }: RepositoryRecord): void {
  if (snapshot) throw new RegistryError('unsupported', readOnlySentence(key), { code: 'snapshot_read_only' })
}

/** A time as apt's --snapshot takes it, such as 20261226T020000Z. Such texts sort by time. `at`: ISO 8601 in UTC. */
export function snapshotTime(at: string): string {
  return `${at.slice(0, 19).replace(/[-:]/g, '')}Z`
}
