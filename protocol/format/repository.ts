/**
 * The repository interface that formats read from and publish to. Hosted, remote and virtual repositories (kinds/) implement it and know
 * nothing about formats. The same interface exists on the primary and on nodes.
 */

import type { PromisedHashes, RecordedFile } from '../contract/records/files.js'
import type { FileRecord, Package, VersionKey, VersionRecord, VersionReview } from '../contract/records/packages.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { Bytes } from '../runtime/bytes.js'
import type { Arrival } from '../stores/arrival.js'
import type { PageRequest } from '../stores/metadata/metadata.js'
import type { PublishTarget } from '../stores/publish-target.js'
import type { DatedFile, FileDates } from './file-dates.js'
import type { AWAY, OriginCheck, UpstreamFreshness } from './freshness.js'
import type { JudgedVersion, VersionRefusal } from './reason.js'
import type { Outline } from './sections.js'
import type { PackageIdentity } from './upstream.js'

export interface Repository {
  readonly key: string
  readonly record: RepositoryRecord
  /**
   * A validator for everything that the methods below return for `name`, including rendered indexes. It changes whenever that data
   * changes, names the members that provide the package to the principal, and is the same on every machine that has applied the same changes.
   * `reference`: only this version or tag will be read.
   */
  stamp(name: string, reference?: string): string | Promise<string>
  package(name: string): Promise<Package | undefined>
  /** In byte order. There may be a million packages. */
  packages(page: PageRequest): Promise<Package[]>
  /** All packages of a section with their stamps, for indexes over very many of them. The repository then keeps their names in memory. */
  outline(section: string): Promise<Outline>
  /** Ordered by publication. In a virtual repository, the first member that has a version provides it. */
  versions(name: string): AsyncIterable<VersionRecord>
  version(name: string, version: string): Promise<VersionRecord | undefined>
  tags(name: string): Promise<Record<string, string>>
  /** The version that a tag names. */
  tag(name: string, tag: string): Promise<string | undefined>
  /** A file whose bytes are stored here or can be fetched. */
  file(path: string): Promise<FileRecord | undefined>
  /** Like `file`, but returns a file that is still arriving without waiting for its end. */
  fileOrArrival?(path: string): Promise<FileRecord | Arrival | undefined>
  /** How fresh the data of a package is. Only for data that can be outdated: in remote repositories, also through virtual ones. */
  freshness?(name: string, reference?: string): UpstreamFreshness | undefined
  /**
   * Waits for one of this repository's answers as a client who can do without it: not long, and hardly at all while the origin has problems.
   * Remote repositories only.
   */
  unlessAway?<T>(answer: Promise<T>): Promise<T | typeof AWAY>
  /**
   * Whether the upstream has never answered about an index (a set, or the list of all packages), and is silent about it now
   * (kinds/silence.ts). Remote repositories only.
   */
  isSilent?(name: string): Promise<boolean>
  /** Asks the origin about a package, or one reference of it, unless that happened recently. The answer is recorded when this resolves. */
  renew?(name: string, reference?: string): Promise<OriginCheck>
  /**
   * Brings all sections up to date, so that a name which the repository does not know afterwards is in none of them. Throws if one has
   * never been read, and cannot be now. Remote repositories only, and only those whose upstreams have sections.
   */
  readonly readAllSections?: (() => Promise<void>) | undefined
  /**
   * Asks the origin for the dates that the listing of a package lacks, or for that of the recorded file at `path`. undefined: that was tried
   * a moment ago. Never rejects for an outage. Remote repositories only, and not those that look up one reference at a time.
   */
  readonly askDates?: ((name: string, path?: string) => Promise<void> | undefined) | undefined
  /**
   * The same repository for a client that demands revalidation with the upstream, whatever the time to live. Remote and virtual
   * repositories only.
   */
  revalidating?(): Repository
  /** Why a version may not be used. Absent if all may be used, and in virtual repositories, where each member judges. */
  judge?(version: JudgedVersion, atMs?: number): VersionRefusal | undefined
  /** The package that a file with this path would belong to; undefined: none. Remote repositories only. */
  packageOf?(path: string): string | undefined
  /**
   * What a file says about the package that it belongs to, whatever its path; undefined: nothing. Remote repositories only, and only where
   * upstreams may give packages any path.
   */
  readonly identify?: ((file: FileRecord | Arrival, path?: string) => Promise<PackageIdentity | undefined>) | undefined
  /**
   * The licence that a recorded file names; '': none. Other files that describe it are fetched, unless their names are reserved. Only
   * where listings or entries may name no licence.
   */
  readonly licenceOf?: ((file: RecordedFile, isReserved: (name: string) => boolean) => Promise<string>) | undefined
  /** The version as licence blocks judge one of its recorded files. Only repositories that have rules. */
  withLicence?(version: JudgedVersion, file: RecordedFile): Promise<JudgedVersion>
  /** The version as notices of malware in another ecosystem judge one of its recorded files. Only repositories that have rules. */
  withPackages?(version: JudgedVersion, file: RecordedFile): Promise<JudgedVersion>
  /** In byte order of the path. */
  files(page: PageRequest): Promise<FileRecord[]>
  open(file: RecordedFile): Promise<Bytes>
  /** The members that the principal may read, in order of priority. Virtual repositories only. */
  readonly members?: readonly Repository[]
  /** Set in a member of a virtual repository of which the principal may read only some paths. */
  readonly restriction?: MemberRestriction | undefined
  /** Such a member with all its paths, unless it is stale. Replies with its files are shared with the readers of that. */
  readonly whole?: Repository
  /** Whether a member is a remote repository. Virtual repositories only. */
  readonly hasRemoteMember?: boolean
  /**
   * The members that provide a package, in order. `isListed` tells whether the index sets of a remote member name it, which the member
   * itself does not know. Virtual repositories only.
   */
  answering?(name: string, isListed?: (member: Repository) => Promise<boolean>): Promise<readonly Repository[]>
  /**
   * The same members, local ones first, but a name published in one member does not hide it in the others. For indexes that are stored
   * under a name and are not packages. Virtual repositories only.
   */
  merged?(): Repository
  /** The same repository with only some of its members. Virtual repositories only. */
  narrowed?(keeps: (member: RepositoryRecord) => boolean): Repository
  /** Like `open`, for bytes that are available without waiting. undefined: use `open`. */
  ready?(file: RecordedFile): Bytes | undefined
  /**
   * While this value stays the same, `file` returns the same record. undefined: call `file` to find out. Synchronous. Hosted and remote
   * repositories only.
   */
  fileStamp?(file: FileRecord): string | undefined
  /** Returns who provided a file that this virtual repository has returned, or undefined if that depends on more than records. */
  providerOf?(file: FileRecord): FileProvider | undefined
  /** Whether it is known without waiting that the same member provides the file here and now. Virtual repositories only. */
  agreesWith?(provider: FileProvider): boolean
  /** Equal for principals who read the same paths of the same members. Virtual repositories only. */
  readonly readableMembers?: string | undefined
  /** Whether all that this object has answered concerns one package, so that only the members in its stamp matter. Virtual repositories only. */
  hasReadOnly?(name: string): boolean
  /** A counter of this process that grows whenever a package changes. Hosted and remote repositories only. */
  readonly revision?: number | undefined
  /** Whether an answer has depended on more than `stamp` and `providerOf` cover, so that it must not be repeated. Virtual repositories only. */
  readonly isBeyondStamps?: boolean
  /**
   * The same repository, limited to data on this machine: it asks no upstream, primary or peer. Data that would have to be requested
   * throws `unavailable`.
   */
  held(): Repository
  /** Where to publish; undefined: the repository does not accept publishes. */
  readonly target: PublishTarget | undefined
}

/** What is recorded about packages, without their bytes. */
export type PackageRecords = Pick<Repository, 'package' | 'versions' | 'version' | 'tags'>

/** A hosted or remote repository, as opposed to a virtual one. */
export interface SingleRepository extends Repository {
  held(): SingleRepository
  revalidating?(): SingleRepository
  /** The version that a file belongs to, or would belong to if the origin had it. Does not request the file from the origin. */
  owner(path: string): Promise<FileOwner | undefined>
  /** A version as recorded here, regardless of rules. Does not ask the origin. */
  recorded(name: string, version: string): Promise<VersionRecord | undefined>
  /** The version of a stored file, as far as it is known without the upstream's listing. Remote repositories only. */
  withoutListing?(path: string): Promise<JudgedVersion | undefined>
  /** Whether the file was admitted earlier, and the review of its version is about another one to which the tag has moved. */
  isExemptFrom?(review: VersionReview, path: string): Promise<boolean>
  /**
   * The dates of an upstream's file, from records alone. `version` is the result of `recorded`. `file` is absent before the file is
   * requested. Remote repositories only.
   */
  datesOf?(version: JudgedVersion, path: string, file?: DatedFile): Promise<FileDates>
  /** Like `judge`, where the verdict on a record depends on the other versions of its package. Absent: it does not. */
  judgeOf?(name: string): Promise<(version: JudgedVersion) => VersionRefusal | undefined>
  /** Says why `tag` does not give the version that the tag is recorded with; undefined: it does. */
  withheldTag?(name: string, tag: string): Promise<WithheldTag | undefined>
  /** Whether a version of the package could be refused. `ageMs`: no version is younger. */
  concerns?(name: string, ageMs?: number): boolean
  /** Throws `forbidden` if the upstream has withdrawn the package with all its files. */
  refuseWithdrawn?(name: string): Promise<void>
  /** Whether rules forbid looking the name up. */
  reserves?(name: string): boolean
  /** Whether a recorded file is refused for good. */
  blocks?(file: FileRecord): Promise<boolean>
}

/** `promised`: the hashes that the path itself names, for a file that has not arrived. */
export type FileOwner = VersionKey & { promised?: PromisedHashes | undefined }

/** For code that finds a member's packages elsewhere than through its methods, such as in the catalogue. */
export interface MemberRestriction {
  /** undefined: some of the package's files may be hidden. */
  showsPackage(name: string): boolean | undefined
  showsFile(path: string): boolean
  /** The version without its hidden files; undefined: it has no others. */
  shownVersion(version: VersionRecord): VersionRecord | undefined
}

export interface FileProvider {
  member: Repository
  path: string
  /** For a remote member: the names that keep the file from it as soon as a local member has one of them. */
  names: readonly string[]
}

export interface WithheldTag {
  /** The version that the tag is recorded with. */
  version: string
  refusal: VersionRefusal
  /** The last allowed version that the tag has named, which clients get instead. */
  staysWith: string | undefined
}

export interface RepositoryMember {
  record: RepositoryRecord
  repository: SingleRepository
}
