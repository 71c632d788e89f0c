/**
 * The interface through which formats read, the same at the primary and at nodes. Hosted, remote and virtual repositories implement it
 * (registry/kinds/), and know nothing about formats.
 *
 * Every member is required. What only some repositories can do is grouped in `upstream`, `screen` and `virtual`, each of which is either
 * undefined or complete. A repository that wraps another one therefore cannot drop a check by omitting a member: it would not compile.
 */

import type { PromisedHashes, RecordedFile } from '../contract/records/files.js'
import type { FileRecord, Package, VersionKey, VersionRecord } from '../contract/records/packages.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { Bytes } from '../runtime/bytes.js'
import type { Arrival } from '../stores/arrival.js'
import type { PageRequest } from '../stores/metadata/metadata.js'
import type { PublishTarget } from '../stores/publish-target.js'
import type { RemoteUpstream, UpstreamView } from './remote-upstream.js'
import type { Screen } from './screen.js'
import type { Outline } from './sections.js'

export interface Repository extends RepositoryReads {
  readonly key: string
  readonly record: RepositoryRecord
  /** Where to publish; undefined: the repository does not accept publishes. */
  readonly target: PublishTarget | undefined
  /** undefined: nothing here comes from an upstream, so nothing can be outdated. */
  readonly upstream: UpstreamView<Repository> | undefined
  /** undefined: every version may be used, or the repository is virtual, where each member has its own screen. */
  readonly screen: Screen | undefined
  /** undefined: the repository is hosted or remote. */
  readonly virtual: VirtualMembers | undefined
  /**
   * The same repository, limited to data on this machine: it asks no upstream, primary or peer. Data that would have to be requested
   * throws `unavailable`.
   */
  held(): Repository
}

/** What a client may see of a repository. The rules and the rights in members have been applied to every answer. */
export interface RepositoryReads {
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
  fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined>
  /** In byte order of the path. */
  files(page: PageRequest): Promise<FileRecord[]>
  open(file: RecordedFile): Promise<Bytes>
}

/** What is recorded about packages, without their bytes. */
export type PackageRecords = Pick<Repository, 'package' | 'versions' | 'version' | 'tags'>

/** A hosted or remote repository, as opposed to a virtual one. */
export interface SingleRepository extends Repository {
  readonly upstream: RemoteUpstream<SingleRepository> | undefined
  readonly virtual: undefined
  /** Set in a member of a virtual repository of which the principal may read only some paths. */
  readonly restriction: MemberRestriction | undefined
  /** Such a member with all its paths, unless it is stale. Replies with its files are shared with the readers of that. */
  readonly whole: SingleRepository | undefined
  /** Set in a member of a virtual repository whose data is too old to be served. Its records must not be read in another way either. */
  readonly isOutdated: boolean
  held(): SingleRepository
  /** The version that a file belongs to, or would belong to if the origin had it. Does not request the file from the origin. */
  owner(path: string): Promise<FileOwner | undefined>
  /** A version as recorded here, regardless of rules. Does not ask the origin. */
  recorded(name: string, version: string): Promise<VersionRecord | undefined>
  /**
   * The licence that a recorded file names; '': none. Other files that describe it are fetched, unless their names are reserved.
   * undefined: the listings or entries of this format always name the licence.
   */
  readonly licenceOf: ((file: RecordedFile, isReserved: (name: string) => boolean) => Promise<string>) | undefined
  /** Like `open`, for bytes that are available without waiting. undefined: use `open`. */
  ready(file: RecordedFile): Bytes | undefined
  /** While this value stays the same, `file` returns the same record. undefined: call `file` to find out. */
  fileStamp(file: FileRecord): string | undefined
  /** A counter of this process that grows whenever a package changes. */
  readonly revision: number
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

/** The members of a virtual repository as one principal sees them, and what one request has read of them. */
export interface VirtualMembers {
  /** The members that the principal may read, in order of priority. */
  readonly members: readonly SingleRepository[]
  readonly hasRemoteMember: boolean
  /**
   * The members that provide a package, in order. `isListed` tells whether the index sets of a remote member name it, which the member
   * itself does not know.
   */
  answering(
    name: string,
    isListed?: (member: SingleRepository) => Promise<boolean>,
  ): Promise<readonly SingleRepository[]>
  /**
   * The same members, local ones first, but a name published in one member does not hide it in the others. For indexes that are stored
   * under a name and are not packages.
   */
  merged(): Repository
  /** The same repository with only some of its members. */
  narrowed(keeps: (member: RepositoryRecord) => boolean): Repository
  /** Returns who provided a file that this repository has returned, or undefined if that depends on more than records. */
  providerOf(file: FileRecord): FileProvider | undefined
  /** Whether it is known without waiting that the same member provides the file here and now. */
  agreesWith(provider: FileProvider): boolean
  /** Equal for principals who read the same paths of the same members. */
  readonly readableMembers: string | undefined
  /** Whether all that the repository has answered concerns one package, so that only the members in its stamp matter. */
  hasReadOnly(name: string): boolean
  /** Whether an answer has depended on more than `stamp` and `providerOf` cover, so that it must not be repeated. */
  readonly isBeyondStamps: boolean
}

export interface FileProvider {
  member: SingleRepository
  path: string
  /** For a remote member: the names that keep the file from it as soon as a local member has one of them. */
  names: readonly string[]
}

export interface RepositoryMember {
  record: RepositoryRecord
  repository: SingleRepository
}

export function isSingle(repository: Repository): repository is SingleRepository {
  return repository.virtual === undefined
}

/** The members of a virtual repository that the principal may read, or else the repository itself. */
export function membersOf(repository: Repository): readonly SingleRepository[] {
  return isSingle(repository) ? [repository] : (repository.virtual?.members ?? [])
}

/** The members of a virtual repository that provide a package, or else the repository itself. */
export async function providersOf(repository: Repository, name: string): Promise<readonly SingleRepository[]> {
  return repository.virtual?.answering(name) ?? membersOf(repository)
}

/** Whether the repository is remote, or has a remote member that the principal may read. */
export function hasUpstream({ record, virtual }: Repository): boolean {
  return record.type === 'remote' || virtual?.hasRemoteMember === true
}
