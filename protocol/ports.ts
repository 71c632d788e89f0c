/**
 * The interfaces that the primary and the nodes implement. Postgres, LevelDB and memory implement Metadata; disk and memory implement
 * ContentStore. The contract suites in test/contracts define what these signatures mean.
 */

import type { HttpRequest } from './http/request.js'
import type { Arrival } from './kinds/arrival.js'
import type { AccessKind, AccessRecords, Position } from './records/changes.js'
import type { Digest, HashName, PromisedHashes, RecordedFile, StoredBlob } from './records/files.js'
import type { FileRecord, Package, RemovedFile, VersionRecord } from './records/packages.js'
import type { Action, GrantRecord, Subject, TokenRecord, UserRecord } from './records/people.js'
import type { RepositoryRecord } from './records/repositories.js'
import type { UpstreamFreshness } from './repository.js'
import type { SnapshotRows } from './snapshots/snapshot-rows.js'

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
  access<K extends AccessKind>(kind: K, id: string): AccessRecords[K] | undefined
  accessAll<K extends AccessKind>(kind: K): AccessRecords[K][]
  /** Grants to a subject whose pattern matches a repository's key. */
  grantsTo(subject: Subject, repository: string): readonly GrantRecord[]
  /**
   * Revision of the configuration: grows whenever a repository or access record changes, except when a token is created. Caches of access
   * decisions compare it.
   */
  readonly configured: number
  /** The blobs that snapshots of repositories keep. Their packages are read like all others. */
  readonly snapshots: SnapshotRows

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
  tags(scope: string, name: string): Promise<Record<string, string>>
  tag(scope: string, name: string, tag: string): Promise<string | undefined>
  /** The upstream's listing of a package in a remote repository, and when it was recorded. */
  listing(scope: string, name: string): Promise<{ blob: StoredBlob; at: string } | undefined>
  file(scope: string, path: string): Promise<FileRecord | undefined>
  files(scope: string, page: PageRequest): Promise<FileRecord[]>
  /** Log numbers of the change that recorded the bytes under a path, and of the change that last configured a repository. */
  recordedBy(scope: string, path: string): Promise<number | undefined>
  configuredBy(scope: string): number | undefined
  /** A removed file. Only the same bytes may be stored under its path again, by a publish or by a `restore` of its version. */
  removed(scope: string, path: string): Promise<RemovedFile | undefined>
}

/**
 * Bytes that can be read any number of times. A chunk is valid only until the next one is requested, because its buffer is reused; copy a
 * chunk to keep it. Ending the iteration releases the underlying resources.
 */
export interface Bytes {
  readonly size: number
  /** Where the bytes come from, for X-Cairn-Source. */
  readonly source: 'cache' | 'peer' | 'primary' | 'upstream'
  /** All bytes, if they are already in memory. */
  readonly whole?: Uint8Array
  /** A small part, if it is available without waiting; otherwise use `read`. `into`: memory that may be used for it. */
  part?(start: number, end: number, into?: Uint8Array): Uint8Array | undefined
  /** A URL that gives these bytes to everybody for a short time, with the given headers. Only where the operator allows redirects. */
  link?(headers: Readonly<Record<string, string>>): Promise<string>
  /**
   * `start` is inclusive, `end` exclusive, both in bytes; without a range, reads everything. A chunk is valid only until the next one is
   * requested.
   */
  read(range?: { start: number; end: number }, signal?: AbortSignal): AsyncIterable<Uint8Array>
}

export interface WriteOptions {
  /** Hashes to compute in addition to SHA-256 and the tree root. */
  hashes?: readonly HashName[]
  /** Maximum number of bytes; a longer body throws `too_large`. */
  limit: number
  /** Other bytes throw `corrupt`. The root of the tree tells, so their SHA-256 is not computed. An existing blob may be replaced. */
  expected?: StoredBlob
  signal?: AbortSignal
}

/** An upload in several requests. It survives a restart of the process. */
export interface Upload {
  readonly id: string
  /** Bytes accepted so far. They are durable. */
  readonly offset: number
  append(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<number>
  /** Turns the bytes into a blob. The upload no longer exists afterwards. */
  commit(options: { hashes?: readonly HashName[] }): Promise<StoredBlob>
  abort(): Promise<void>
}

export interface Blobs {
  /** Throws `corrupt` when the bytes do not match their digest and cannot be repaired, `unavailable` when no reachable machine has them. */
  open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes>
  /** Like `open`, for bytes that were opened recently and are available without waiting. undefined: use `open`. */
  ready?(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined
  has(digest: Digest): Promise<boolean>
  /** For stores that keep bytes as a side effect of reading them: resolves once the store has kept them, or has decided not to. */
  settled?(digest: Digest): Promise<void>
  /**
   * The blob is durable when this returns. Implementations write a temporary file, hash it in the same pass, sync it, rename it and sync
   * its directory.
   */
  write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob>
  begin(id?: string): Promise<Upload>
  resume(id: string): Promise<Upload | undefined>
}

/** A blob in a content store. */
export interface ListedBlob {
  digest: Digest
  /** Bytes. */
  size: number
  /** When the blob was last written, in milliseconds since 1970. Writing bytes that are there already renews it. */
  writtenAtMs: number
}

/** The store that has to keep every blob, below the caches: the primary's. */
export interface ContentStore extends Blobs {
  /** Throws `unavailable` if the service that keeps the bytes cannot be used. Absent: there is none but the machine's disk. */
  probe?(): Promise<void>
  /** Leaf hashes, 32 bytes each, verified against the root. Throws `corrupt`, `unavailable`. */
  leaves(stored: StoredBlob): Promise<Uint8Array>
  /** Reads a blob from where it is kept, hashing all its bytes and repairing them if possible. Throws `unavailable`, `corrupt`. */
  check(stored: StoredBlob, scope: string, signal?: AbortSignal): AsyncIterable<Uint8Array>
  /**
   * Streams the bytes of a blob as they are stored, for copies of blobs whose record is not known. They may be damaged, so the reader must
   * compare their digest. Throws `unavailable`.
   */
  unverified(digest: Digest, signal?: AbortSignal): AsyncIterable<Uint8Array>
  /** Unordered. Blobs that are written or deleted meanwhile may be missed. */
  list(): AsyncIterable<ListedBlob>
  /**
   * Returns false if the blob does not exist, or was written at or after `writtenBeforeMs`. A garbage collector that passes the start of
   * its grace period therefore never deletes a blob that was just acknowledged.
   */
  delete(digest: Digest, writtenBeforeMs?: number): Promise<boolean>
  /** Removes uploads that have not grown since `beforeMs` (milliseconds since 1970), and returns their number. */
  expireUploads(beforeMs: number): Promise<number>
}

/** A file that a remote repository requests from its origin. */
export interface OriginFileRequest {
  path: string
  /** The package that the file would belong to. */
  package: string
  /**
   * Looks the file up in the upstream's listing; undefined: the listing does not have it. An origin that knows the answer itself need not
   * call this.
   */
  owner: () => Promise<OwningVersion | undefined>
  /** The recorded file under this path, which may be outdated. */
  held: FileRecord | undefined
  /** The upstream's index describes the held file with other sums, which `owner` gives. The fetched file takes its place. */
  isReplaced?: true
  /** The client demands that the upstream is asked now. */
  mustRevalidate?: boolean
}

export interface OwningVersion {
  version: string
  /** Hashes that the bytes must have. */
  promised: PromisedHashes | undefined
}

export interface OriginCheck {
  /** The package exists, or the requested reference of it. */
  known: boolean
  /** The upstream could not be asked. */
  stale: boolean
  /** Seconds since the upstream last confirmed this. */
  ageSeconds?: number
}

/** Where a remote repository gets what it does not hold: the upstream if this is the primary, the primary if this is a node. */
export interface RepositoryOrigin {
  /** The origin is known to be unreachable: clients that can be served from the cache do not wait for it. */
  readonly isUnreachable?: boolean
  /** Whether a request about the name has waited long for the upstream to begin its reply (kinds/silence.ts). Never rejects. */
  isSilent?(repository: RepositoryRecord, name: string): Promise<boolean>
  /**
   * Asks the origin about a package, or about one reference of it. When this resolves, the answer is recorded here: the newest listing of
   * the package, or the version behind the reference. `mustRevalidate`: the client demands that the upstream is asked now.
   */
  check(repository: RepositoryRecord, name: string, reference?: string, mustRevalidate?: boolean): Promise<OriginCheck>
  /**
   * Fetches a file. Returns the arriving file, whose record is committed before `done` resolves, or the freshness of the held file if it
   * is still current. undefined: the origin has no such file. Throws `unavailable` when the origin cannot be asked.
   */
  fetch(repository: RepositoryRecord, wanted: OriginFileRequest): Promise<Arrival | UpstreamFreshness | undefined>
}

/** The sender of a request. Anonymous clients have a principal too. */
export interface Principal {
  /** A user name, 'anonymous', or `node:<id>`. */
  readonly name: string
  readonly user: UserRecord | undefined
  readonly token: TokenRecord | undefined
  /** Id of the step of `cairn run` that the request came through (builds.ts). It gives no rights. */
  readonly buildStep?: string
}

export interface Decision {
  allowed: boolean
  /** One sentence that names the deciding rule. */
  reason: string
  /** The rules allow it, but the data on this node is older than the repository permits. */
  stale?: true
}

export interface Access {
  readonly anonymous: Principal
  /**
   * The principal behind an Authorization header (formats turn their own credential headers into one first). Throws `unauthenticated` when
   * the credentials are not valid, `unavailable` when only the primary could check them. `remote`: the client's address, for throttling
   * wrong passwords per address.
   */
  authenticate(authorization: string, remote?: string): Principal | Promise<Principal>
  /** The only place where access is decided: every route, listing, mount and peer request asks it. Synchronous. */
  decide(principal: Principal, action: Action, repository: RepositoryRecord, path?: string): Decision
}

/** Accounts, as the log-in routes of formats need them. Only the primary writes accounts; a node forwards these requests. */
export interface Accounts {
  /** Checks a password and returns a new token's text. Throws `unauthenticated`. */
  login(user: string, password: string, tokenName: string): Promise<string>
  createToken(
    principal: Principal,
    draft: { name: string; scopes: string[]; expiresInDays?: number },
  ): Promise<{ value: string; token: TokenRecord }>
  revokeToken(principal: Principal, idOrValue: string): Promise<boolean>
  /**
   * A short-lived token for a user who sent a password, for protocols that exchange one for the other. Returns the same token until it is
   * close to expiry, so that frequent requests cost nothing.
   */
  session(principal: Principal): Promise<{ value: string; expiresInSeconds: number }>
  /**
   * Exchanges a workload's token from a trusted issuer for a short-lived token. `seen`: the request that brought it. Throws
   * `unauthenticated` and `forbidden`.
   */
  exchange(
    token: string,
    seen: Pick<HttpRequest, 'origin' | 'remote' | 'id'>,
  ): Promise<{ value: string; expiresInSeconds: number }>
  /** API tokens of the principal's user, without their values. */
  tokens(principal: Principal): TokenRecord[]
}
