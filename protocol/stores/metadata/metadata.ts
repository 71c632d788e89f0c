/**
 * The interface through which the primary and the nodes read records. Postgres, LevelDB and memory implement
 * it; the contract suites in test/contracts define what its signatures mean. Bytes are read through blobs/store.ts.
 */

import type { FleetRecordKind, FleetRecords, Position } from '../../contract/records/changes.js'
import type { StoredBlob } from '../../contract/records/files.js'
import type { FileRecord, Package, RemovedFile, VersionRecord } from '../../contract/records/packages.js'
import type { GrantRecord, Subject } from '../../contract/records/people.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { SnapshotRows } from '../snapshots/snapshot-rows.js'
import type { ChangeClock } from './change-clock.js'

/** A page of names in byte order, starting after `after`. */
export interface PageRequest {
  prefix?: string
  after?: string
  /** Only names that differ from this one in capital letters at most. */
  anyCase?: string
  limit: number
  /** For packages: also those without versions of their own that an upstream has listed. */
  withListed?: boolean
}

/** Reads the committed state. All implementations give the same answers after the same changes. */
export interface Metadata {
  /** Position of the newest applied change. */
  readonly head: Position
  /** Repositories and access records are few and are kept in memory, so these calls are synchronous. */
  repository(key: string): RepositoryRecord | undefined
  repositories(): RepositoryRecord[]
  /** The repository whose history has this scope. */
  scope(scope: string): RepositoryRecord | undefined
  access<K extends FleetRecordKind>(kind: K, id: string): FleetRecords[K] | undefined
  accessAll<K extends FleetRecordKind>(kind: K): FleetRecords[K][]
  /** Grants to a subject whose pattern matches a repository's key. */
  grantsTo(subject: Subject, repository: string): readonly GrantRecord[]
  /**
   * Revision of the configuration: grows whenever a repository or access record changes, except when a token is created. Caches of access
   * decisions compare it.
   */
  readonly configured: number
  /** The blobs that snapshots of repositories keep. Their packages are read like all others. */
  readonly snapshots: SnapshotRows

  /** Tells whether a package has changed, or a file has appeared, since an earlier moment. */
  readonly clock: Pick<ChangeClock, 'origin' | 'now' | 'hasChanged'>
  /** A counter of this process that grows whenever a package in the scope changes. */
  revision(scope: string): number
  /** The packages that have changed since a revision; '' stands for files alone. undefined: that is not known any more. */
  changedSince(scope: string, revision: number): string[] | undefined
  /** Log number of the newest change to the package, 0 if there is none. Synchronous when the number is in memory. */
  stamp(scope: string, name: string): number | Promise<number>
  package(scope: string, name: string): Promise<Package | undefined>
  packages(scope: string, page: PageRequest): Promise<Package[]>
  version(scope: string, name: string, version: string): Promise<VersionRecord | undefined>
  /** A version that was removed, with the files that a `restore` would bring back. */
  removedVersion(scope: string, name: string, version: string): Promise<VersionRecord | undefined>
  /** Ordered by publication. */
  versions(scope: string, name: string): AsyncIterable<VersionRecord>
  /** All versions of all packages and the index sets (format/index-set.ts), ordered by name. `after`: only of packages after this name. */
  allVersions(scope: string, after?: string): AsyncIterable<VersionRecord>
  /** The tags of all packages, ordered by name, those of removed versions included. */
  allTags(scope: string, after?: string): AsyncIterable<{ package: string; tag: string; version: string }>
  /** The names of all packages, also of those whose versions were all removed. */
  names(scope: string): AsyncIterable<string>
  /** The packages with these names. */
  allPackages(scope: string): AsyncIterable<Package>
  tags(scope: string, name: string): Promise<Record<string, string>>
  tag(scope: string, name: string, tag: string): Promise<string | undefined>
  /** The upstream's listing of a package in a remote repository, and when it was recorded. */
  listing(scope: string, name: string): Promise<{ blob: StoredBlob; at: string } | undefined>
  file(scope: string, path: string): Promise<FileRecord | undefined>
  files(scope: string, page: PageRequest): Promise<FileRecord[]>
  /** Log numbers of the change that recorded the bytes under a path, and of the change that last configured a repository. */
  recordedBy(scope: string, path: string): Promise<number | undefined>
  configuredBy(scope: string): number | undefined
  /** The repositories whose records in the log do not have the rules that they inherit now (inherited-rules.ts). */
  lackingCopies(): RepositoryRecord[]
  /** A removed file. Only the same bytes may be stored under its path again, by a publish or by a `restore` of its version. */
  removed(scope: string, path: string): Promise<RemovedFile | undefined>
}
